// Values as text, JSON, YAML or hex; alone or side by side. An edit always works on the bytes as they are.
import { useEffect, useRef, useState } from "preact/hooks";
import { call, type Version, useLoad } from "./api";
import { decode, indentJson, isJson, toHex } from "./bytes";
import type { Format, Side } from "./editor";
import { Await, number, size } from "./parts";
import { t } from "./text";

const MAX_SHOWN_BYTES = 256 << 10;

export function guessFormat(...values: string[]): Format {
  const texts = values.filter(Boolean).map(decode);
  if (texts.some((text) => text === null || text.includes("\0"))) return "hex";
  return texts.length === 0
    ? "text"
    : texts.every((text) => isJson(text!))
      ? "json"
      : texts.every((text) => /^[\w-]+:(\s|$)/m.test(text!))
        ? "yaml"
        : "text";
}

export const toText = (value: string, format: Format) =>
  format === "hex" ? toHex(value) : (decode(value) ?? toHex(value));

/** For reading: cut if it is long, and JSON indented. */
export function toShown(value: string, format: Format): string {
  const text =
    format === "hex" ? toHex(value.slice(0, MAX_SHOWN_BYTES)) : toText(value, format).slice(0, MAX_SHOWN_BYTES);
  return format === "json" && isJson(text) ? indentJson(text) : text;
}

export function Cut({ values }: { values: string[] }) {
  return values.some((value) => value.length > MAX_SHOWN_BYTES) ? (
    <p class="note">{t().cut(size(MAX_SHOWN_BYTES))}</p>
  ) : null;
}

/** The text of a side that is edited is read only once. */
export function Editor({ sides, format }: { sides: Side[]; format: Format }) {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const view = import("./editor").then((editor) => element.current && editor.open(element.current, format, sides));
    return () => void view.then((opened) => opened?.destroy());
  }, [format, sides[0].label, sides[0].edit ? null : sides[0].text, sides[1]?.edit ? null : sides[1]?.text]);
  return (
    <div class="editor">
      {sides.length > 1 && (
        <div class="captions">
          {sides.map((side) => (
            <span>{side.label}</span>
          ))}
        </div>
      )}
      <div ref={element} />
    </div>
  );
}

export function Hidden({ reveal }: { reveal: () => void }) {
  return (
    <p class="note">
      {t().hidden}{" "}
      <button type="button" onClick={reveal}>
        {t().reveal}
      </button>
    </p>
  );
}

/** A key at two revisions, side by side. */
export function Difference({ name, before, after }: { name: string; before: number; after: number }) {
  const [reveal, setReveal] = useState(false);
  const both = useLoad(
    () => Promise.all([before, after].map((revision) => call<Version>("key", { key: name, revision, reveal }))),
    [name, before, after, reveal],
  );
  return (
    <Await on={both}>
      {(versions) => {
        if (versions.some((each) => each.value === null)) return <Hidden reveal={() => setReveal(true)} />;
        const values = versions.map((each) => each.value!);
        const guessed = guessFormat(...values);
        // Indenting must not hide a change of the white space alone.
        const format =
          toShown(values[0], guessed) === toShown(values[1], guessed) && guessed === "json" ? "text" : guessed;
        const absent = versions[0].version ? t().kinds.deleted : t().absent;
        const label = (each: Version) =>
          each.version ? t().versionAt(number(each.version), number(each.modified)) : absent;
        return (
          <>
            <Cut values={values} />
            <Editor
              format={format}
              sides={versions.map((each) => ({ text: toShown(each.value!, format), label: label(each) }))}
            />
          </>
        );
      }}
    </Await>
  );
}
