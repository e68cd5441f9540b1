// CodeMirror, which is loaded with the first value.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import { syntaxHighlighting } from "@codemirror/language";
import { MergeView } from "@codemirror/merge";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { t } from "./text";

export type Format = "text" | "json" | "yaml" | "hex";

export interface Side {
  text: string;
  label: string;
  edit?: (text: string) => void;
}

function configure({ text, label, edit }: Side, format: Format) {
  return {
    doc: text,
    extensions: [
      // By default every line end would become \n.
      EditorState.lineSeparator.of(text.includes("\r\n") && !/(^|[^\r])\n/.test(text) ? "\r\n" : "\n"),
      EditorView.cspNonce.of(document.querySelector<HTMLMetaElement>("[name=style-nonce]")!.content),
      EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
      EditorView.editable.of(!!edit),
      EditorState.readOnly.of(!edit),
      EditorView.lineWrapping,
      EditorState.phrases.of({ "$ unchanged lines": t().unchangedLines }),
      EditorView.updateListener.of((update) => update.docChanged && edit?.(update.state.sliceDoc())),
      lineNumbers(),
      highlightSpecialChars(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      syntaxHighlighting(classHighlighter),
      format === "json" ? json() : format === "yaml" ? yaml() : [],
    ],
  };
}

/** Shows one text, or two side by side with their differences. */
export function open(parent: HTMLElement, format: Format, [a, b]: Side[]): { destroy(): void } {
  if (b)
    return new MergeView({
      parent,
      a: configure(a, format),
      b: configure(b, format),
      collapseUnchanged: {},
      diffConfig: { timeout: 500 },
    });
  const view = new EditorView({ parent, ...configure(a, format) });
  if (a.edit && !parent.closest("dialog")) view.focus();
  return view;
}
