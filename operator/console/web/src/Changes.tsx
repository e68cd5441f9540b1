// What has changed under a prefix between two moments, and a guarded undo of it.
import { useEffect, useState } from "preact/hooks";
import { call, mayWriteSome, type Store, useLoad } from "./api";
import { endOfPrefix, show } from "./bytes";
import { Await, clock, Head, number, Path, useTimes, When } from "./parts";
import { BulkEdit, type Work } from "./BulkEdit";
import { go, link, route } from "./route";
import { t } from "./text";
import { Moment } from "./Timeline";
import { Difference } from "./Value";

/** Without a first moment, so many revisions are looked at. */
const DEFAULT_REVISIONS = 500;
const PAGE_ROWS = 200;

interface Change {
  revision: number;
  key: string;
  version: number;
}
interface Found {
  changes: Change[];
  through: number;
  omitted: number;
  from: number;
  to: number;
}

export function Changes({ store }: { store: Store }) {
  const { key, folder = "", from, to } = route.value;
  const prefix = key ?? folder;
  const span = { start: prefix, end: key === undefined ? endOfPrefix(folder) : key + "\0" };
  const [open, setOpen] = useState<Change>();
  const [work, setWork] = useState<Work>();
  const [choosing, setChoosing] = useState<"from" | "to">();
  const [rows, setRows] = useState(PAGE_ROWS);
  const loaded = useLoad(
    async (): Promise<Found> => {
      const last = Math.min(Number(to) || Infinity, store.revision);
      const first = Number(from) || Math.max(store.oldest, last - DEFAULT_REVISIONS);
      const before = loaded.data as Found | undefined;
      // The list stands still while somebody reads one of its changes.
      if (before && (open || work || (before.from === first && before.to === last))) return before;
      return { ...(await call<Found>("changes", { ...span, from: first, to: last })), from: first, to: last };
    },
    [span, from, to],
    1000,
  );
  useEffect(() => setOpen(undefined), [span.start, span.end, from, to]);
  const found = loaded.data;
  const shown = found?.changes.toReversed().slice(0, rows) ?? [];
  const timeOf = useTimes(store, found ? [found.from, found.to, ...shown.map((each) => each.revision)] : []);
  const words = t();
  const moment = (revision: number) =>
    words.revisionNumber(number(revision)) + (timeOf(revision) && revision > 1 ? " · " + clock(timeOf(revision)!) : "");

  /** Only the keys between the first and the last that have changed need to be compared. */
  function undo(changes: Change[], first: number, last: number, partial = false) {
    const keys = [...new Set(changes.map((each) => each.key))].sort();
    const range = partial ? span : { start: keys[0], end: keys.at(-1)! + "\0" };
    setWork({
      kind: "undo",
      prefix: keys.length === 1 && !partial ? keys[0] : prefix,
      ...range,
      count: keys.length,
      from: first,
      to: last,
      partial,
    });
  }

  return (
    <div class="page">
      <Path name={prefix} view="changes" />
      <div class="tools">
        <span class="dim">{words.after}</span>
        <button onClick={() => setChoosing("from")}>{found ? moment(found.from) : words.choose}</button>
        <span class="dim">{words.upTo}</span>
        <button onClick={() => setChoosing("to")}>{to ? moment(Number(to)) : words.present}</button>
        {(from || to) && <a href={link({ view: "changes", key, folder: route.value.folder })}>{words.latestChanges}</a>}
        <span class="gap" />
        {found && shown.length > 0 && from && mayWriteSome(store) && (
          <button onClick={() => undo(found.changes, found.from, found.through, found.omitted > 0)}>
            {words.undoAll}
          </button>
        )}
      </div>
      {!store.hasClock && <p class="note">{words.noClock}</p>}
      <Await on={loaded}>
        {(data) => (
          <>
            {data.through < data.to && (
              <p class="note">
                {words.listedThrough(number(data.through))}{" "}
                <a href={link({ ...route.value, from: String(data.through) })}>{words.laterChanges}</a>
              </p>
            )}
            {data.omitted > 0 && <p class="note">{words.omitted(number(data.omitted))}</p>}
            {shown.length === 0 ? (
              <p class="empty">{words.noChanges}</p>
            ) : (
              <table class="changes">
                <Head
                  names={[store.hasClock ? words.time : "", words.revision, words.change, words.key]}
                  numeric={[1]}
                />
                <tbody>
                  {shown.map((each) => {
                    const isOpen = open?.key === each.key && open.revision === each.revision;
                    const kind = each.version === 0 ? "deleted" : each.version === 1 ? "added" : "changed";
                    const together = isOpen ? data.changes.filter((other) => other.revision === each.revision) : [];
                    return [
                      <tr key={each.revision + each.key} class={isOpen ? "chosen" : ""}>
                        <td class="dim">
                          <When store={store} time={timeOf(each.revision)} />
                        </td>
                        <td class="number">{number(each.revision)}</td>
                        <td>
                          <span class={"pill " + { added: "good", changed: "busy", deleted: "bad" }[kind]}>
                            {words.kinds[kind]}
                          </span>
                        </td>
                        <td class="cut">
                          <button
                            class="quiet mono"
                            aria-expanded={isOpen}
                            onClick={() => setOpen(isOpen ? undefined : each)}
                          >
                            {show(each.key).slice(0, 300)}
                          </button>
                        </td>
                      </tr>,
                      isOpen && (
                        <tr key="open" class="chosen">
                          <td colSpan={4} class="wrap">
                            {/* The buttons come first, so that they stay in place when the values arrive. */}
                            <div class="tools">
                              <a href={link({ view: "keys", key: each.key })}>{words.openKey}</a>
                              <a href={link({ view: "keys", key: each.key, at: String(each.revision - 1) })}>
                                {words.treeBefore}
                              </a>
                              <span class="gap" />
                              {mayWriteSome(store) && together.length > 1 && (
                                <button
                                  onClick={() => undo(together, each.revision - 1, each.revision, data.omitted > 0)}
                                >
                                  {words.undoRevision}
                                </button>
                              )}
                              {mayWriteSome(store) && (
                                <button onClick={() => undo([each], each.revision - 1, each.revision)}>
                                  {words.undoThis}
                                </button>
                              )}
                            </div>
                            <Difference name={each.key} before={each.revision - 1} after={each.revision} />
                          </td>
                        </tr>
                      ),
                    ];
                  })}
                </tbody>
              </table>
            )}
            <p class="tools">
              {data.changes.length > rows ? (
                <button onClick={() => setRows(rows + PAGE_ROWS)}>{words.more}</button>
              ) : (
                data.from > store.oldest && (
                  <a
                    href={link({
                      ...route.value,
                      from: String(
                        Math.max(store.oldest, data.from - 10 * Math.max(DEFAULT_REVISIONS, data.to - data.from)),
                      ),
                      to: String(data.from),
                    })}
                  >
                    {words.earlierChanges}
                  </a>
                )
              )}
            </p>
          </>
        )}
      </Await>
      {choosing && (
        <Moment
          store={store}
          title={choosing === "from" ? words.after : words.upTo}
          choose={(revision) => go({ ...route.value, [choosing]: String(revision) })}
          close={() => setChoosing(undefined)}
        />
      )}
      {work && <BulkEdit work={work} close={() => (setWork(undefined), setOpen(undefined))} />}
    </div>
  );
}
