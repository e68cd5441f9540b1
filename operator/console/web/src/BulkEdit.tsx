// Copying, renaming, deleting and undoing, of one key or of millions. Each key is guarded by its revision.
import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "./api";
import { foldersOf, parse, show } from "./bytes";
import { Dialog, Field, number } from "./parts";
import { go, route, separator } from "./route";
import { t } from "./text";

/** Works on the keys from `start` to before `end`, as they were at revision `to`. An undo goes back to `from`. */
export interface Work {
  kind: "copy" | "rename" | "delete" | "undo";
  prefix: string;
  start: string;
  end: string;
  count: number;
  from?: number;
  to: number;
  single?: boolean;
  /** Whether there may be more keys than `count`. */
  partial?: boolean;
}

interface Progress {
  done: number;
  skipped: { key: string; disposition: string }[];
  next: string | null;
}

export function BulkEdit({ work, close }: { work: Work; close: () => void }) {
  const [typed, setTyped] = useState(work.kind === "copy" || work.kind === "rename" ? show(work.prefix) : "");
  const [progress, setProgress] = useState<Progress>({ done: 0, skipped: [], next: work.start });
  const [begun, setBegun] = useState(false);
  const isOpen = useRef(true);
  useEffect(() => () => void (isOpen.current = false), []);
  const moves = work.kind === "copy" || work.kind === "rename";
  const needsCount = !moves && (work.count > 1 || work.partial);
  const name = moves ? parse(typed) : "";
  const lacksSeparator =
    name !== "" && !work.single && work.prefix.endsWith(separator()) && !name.endsWith(separator());
  const target = lacksSeparator ? name + separator() : name;
  const [cluster] = useState(route.value.cluster);
  const overlaps = work.single
    ? target === work.prefix
    : target.startsWith(work.prefix) || work.prefix.startsWith(target);
  const ready = moves ? target !== "" && !overlaps : !needsCount || typed.replace(/\D/g, "") === String(work.count);
  const words = t();

  async function submit() {
    setBegun(true);
    let { done, skipped, next } = progress;
    while (next !== null && isOpen.current) {
      const part = await call<Progress>("bulkEdit", { ...work, cluster, start: next, target });
      setProgress(
        ({ done, skipped, next } = { done: done + part.done, skipped: [...skipped, ...part.skipped], next: part.next }),
      );
    }
    if (isOpen.current && skipped.length === 0 && work.kind !== "undo") {
      close();
      const isFolder = !moves || (!work.single && target.endsWith(separator()));
      go({
        view: "keys",
        [isFolder ? "folder" : "key"]: moves ? target : foldersOf(work.prefix.slice(0, -1), separator()).at(-1),
      });
    }
  }

  const count = number(work.count) + (work.partial ? "+" : "");
  return (
    <Dialog
      title={words.bulkEditTitles[work.kind](work.count, count)}
      close={close}
      verb={progress.next === null ? undefined : words[work.kind]}
      danger={work.kind === "delete" || work.kind === "undo"}
      disabled={!ready}
      submit={submit}
    >
      <p class="mono cut">{show(work.prefix) || words.allKeys}</p>
      {work.kind === "undo" && <p>{words.undoText(number(work.from!))}</p>}
      <p class="dim">
        {words.guarded} {work.count > 1 && words.notAtomic}
      </p>
      {!begun && moves && <Field label={words.newName} value={typed} set={setTyped} />}
      {moves && overlaps && target !== work.prefix && <p class="note warn">{words.overlaps}</p>}
      {!begun && needsCount && <Field label={words.typeCount(String(work.count))} value={typed} set={setTyped} />}
      {begun && (
        <div role="status">
          <progress
            aria-label={words[work.kind]}
            max={work.count}
            value={progress.next === null ? work.count : progress.done + progress.skipped.length}
          />
          <p>{words.bulkEdited(number(progress.done), number(progress.skipped.length))}</p>
          <ul>
            {progress.skipped.slice(0, 20).map(({ key, disposition }) => (
              <li>
                <code>{show(key).slice(0, 200)}</code> {words.dispositions[disposition]}
              </li>
            ))}
          </ul>
        </div>
      )}
    </Dialog>
  );
}
