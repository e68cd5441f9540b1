// Small parts that all views share.
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { call, changesMade, Failure, type Loaded, type Store, useLoad } from "./api";
import { foldersOf, show } from "./bytes";
import { link, route, separator } from "./route";
import { language, t } from "./text";

export const number = (value: number) => value.toLocaleString(language.value);

export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const scaled = bytes / 1024 ** power;
  return `${scaled.toFixed(power && scaled < 100 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function clock(time: number | string): string {
  const date = new Date(time);
  const day = date.toDateString() === new Date().toDateString() ? {} : ({ dateStyle: "medium" } as const);
  return date.toLocaleString(language.value, { ...day, timeStyle: "medium", hourCycle: "h23" });
}

const now = signal(Date.now());
setInterval(() => (now.value = Date.now()), 1000);

/** A time as "3 minutes ago", with the exact one on hover. */
export function Relative({ time }: { time: number | string }) {
  const seconds = (new Date(time).getTime() - now.value) / 1000;
  const units = [
    ["day", 86400],
    ["hour", 3600],
    ["minute", 60],
    ["second", 1],
  ] as const;
  const [unit, length] = units.find(([, each]) => Math.abs(seconds) >= 2 * each) ?? units[3];
  return (
    <time title={new Date(time).toLocaleString(language.value)}>
      {new Intl.RelativeTimeFormat(language.value).format(Math.round(seconds / length), unit)}
    </time>
  );
}

/** The times by which revisions had been written. A revision has none for up to ten seconds, and never in etcd. */
export function useTimes(store: Store, revisions: number[]): (revision: number) => number | undefined {
  const known = useRef(new Map<number, number>()).current;
  const missing = store.hasClock ? [...new Set(revisions)].filter((each) => !known.has(each)).slice(0, 256) : [];
  useLoad(
    async () => {
      const times = missing.length ? await call<number[]>("times", { revisions: missing }) : [];
      times.forEach((time, at) => time && known.set(missing[at], time));
      return known.size;
    },
    [missing],
    missing.length ? 2000 : 0,
  );
  return (revision) => known.get(revision);
}

export function When({ store, time }: { store: Store; time?: number }) {
  return <>{time ? clock(time) : store.hasClock ? t().justNow : ""}</>;
}

const ICONS = {
  folder: "M1.500 3.500h4.500l1.500 2h7v7.500h-13z",
  key: "M4 1.500h5.500l3 3v10h-8.500zM6.500 8h3.500M6.500 11h3.500",
  closed: "M6 4l4 4-4 4",
  open: "M4 6l4 4 4-4",
  lease: "M8 2a6 6 0 1 0 0 12a6 6 0 0 0 0-12M8 5v3l2 2",
  leader: "M2.500 12.500l-1-8 4 3 2.500-4.500 2.500 4.500 4-3-1 8z",
  theme: "M13.500 9.500a6 6 0 1 1-7-7a5 5 0 0 0 7 7",
};

export function Icon({ name }: { name: keyof typeof ICONS }) {
  return (
    <svg class={"icon " + name} viewBox="0 0 16 16" aria-hidden="true">
      <path d={ICONS[name]} />
    </svg>
  );
}

/** What went wrong, and the next step. */
export function Problem({ failure }: { failure?: Failure }) {
  if (!failure) return null;
  const isPast = failure.kind === "COMPACTED" || failure.kind === "FUTURE";
  return (
    <p class="note bad" role="alert">
      {(t().failures as Record<string, string>)[failure.kind] ?? t().failures.STORE}{" "}
      {isPast && (
        <a href={link({ view: route.value.view, key: route.value.key, folder: route.value.folder })}>{t().backToNow}</a>
      )}
      {failure.message && !isPast && <small>{failure.message}</small>}
    </p>
  );
}

export function Await<T>({ on, children }: { on: Loaded<T>; children: (data: T) => ComponentChildren }) {
  return (
    <>
      <Problem failure={on.failure} />
      {on.data !== undefined ? children(on.data) : !on.failure && <p class="loading">{t().loading}</p>}
    </>
  );
}

/** Runs something that a person has asked for, and then lets all views read again. */
export function useAction() {
  const [state, setState] = useState<{ busy?: boolean; failure?: Failure }>({});
  async function run(action: () => Promise<unknown>) {
    setState({ busy: true });
    try {
      await action();
      setState({});
    } catch (failure) {
      setState({ failure: failure as Failure });
    }
    changesMade.value++;
  }
  return { ...state, run };
}

interface DialogProps {
  title: string;
  close: () => void;
  /** The main button's text; without it there is only one to close. */
  verb?: string;
  submit?: () => Promise<unknown>;
  disabled?: boolean;
  danger?: boolean;
  wide?: boolean;
  children: ComponentChildren;
}

export function Dialog({ title, close, verb, submit, disabled, danger, wide, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const action = useAction();
  useEffect(() => {
    const opener = document.activeElement as HTMLElement;
    element.current!.showModal();
    return () => opener.focus();
  }, []);
  return (
    <dialog ref={element} class={wide ? "wide" : ""} aria-label={title} onClose={close}>
      <form onSubmit={(event) => (event.preventDefault(), submit && !disabled && action.run(submit))}>
        <h2>{title}</h2>
        {children}
        <Problem failure={action.failure} />
        <footer>
          <button type="button" onClick={close}>
            {verb ? t().cancel : t().close}
          </button>
          {verb && (
            <button class={danger ? "danger" : "primary"} disabled={disabled || action.busy}>
              {verb}
            </button>
          )}
        </footer>
      </form>
    </dialog>
  );
}

export function Field(props: {
  label: string;
  value: string;
  set: (value: string) => void;
  type?: "number" | "password" | "datetime-local";
}) {
  return (
    <label class="field">
      <span>{props.label}</span>
      <input
        type={props.type as "text"}
        step={props.type && 1}
        spellcheck={false}
        value={props.value}
        onInput={(event) => props.set(event.currentTarget.value)}
      />
    </label>
  );
}

export function Head({ names, numeric = [] }: { names: string[]; numeric?: number[] }) {
  return (
    <thead>
      <tr>{names.map((name, at) => (name ? <th class={numeric.includes(at) ? "number" : ""}>{name}</th> : <td />))}</tr>
    </thead>
  );
}

/** Runs `act` on a key press, unless somebody is typing or a dialog is open. */
export function useShortcut(key: string, act: () => void) {
  useEffect(() => {
    function listen(event: KeyboardEvent) {
      const isTyping = (event.target as HTMLElement).closest("input, select, dialog, [contenteditable=true]");
      if (event.key === key && !isTyping && !event.ctrlKey && !event.metaKey && !event.altKey)
        (event.preventDefault(), act());
    }
    addEventListener("keydown", listen);
    return () => removeEventListener("keydown", listen);
  });
}

/** A key or folder whose parents are links. */
export function Path({ name, view }: { name: string; view: "keys" | "usage" | "changes" }) {
  const folders = foldersOf(name, separator()).slice(0, 30);
  if (folders.at(-1) === name) folders.pop();
  return (
    <h1 class="path">
      {folders.map((folder, at) => (
        <a class={at ? "" : "root"} href={link({ view, folder, at: route.value.at })}>
          {at ? show(folder.slice(folders[at - 1].length)) : t().allKeys}
        </a>
      ))}
      {name ? show(name.slice(folders.at(-1)!.length)) : <span class="root">{t().allKeys}</span>}
    </h1>
  );
}
