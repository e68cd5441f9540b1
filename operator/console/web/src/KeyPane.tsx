// One key: its value, a guarded edit, and its versions.
import { useEffect, useState } from "preact/hooks";
import { call, Failure, type Lease, mayWrite, mayWriteSome, settings, type Store, useLoad, type Version } from "./api";
import { decode, encode, fromHex, isJson, parse, show, toArray } from "./bytes";
import type { Format } from "./editor";
import { Await, Dialog, Field, Head, number, Path, size, useShortcut, useTimes, When } from "./parts";
import { BulkEdit, type Work } from "./BulkEdit";
import { go, link, pastRevision, route } from "./route";
import { t } from "./text";
import { Cut, Difference, Editor, guessFormat, Hidden, toShown, toText } from "./Value";

/** `base` is the version that the edit began with. */
interface Draft {
  base: Version;
  text: string;
  format: Format;
}

const bytesOf = ({ text, format }: Draft) => (format === "hex" ? fromHex(text) : encode(text));

/** Unsaved edits outlive a look at another key, but not the page. */
const drafts = new Map<string, Draft>();
addEventListener(
  "beforeunload",
  (event) => [...drafts.values()].some((each) => bytesOf(each) !== each.base.value) && event.preventDefault(),
);

export function KeyPane({ store, name }: { store: Store; name: string }) {
  const { at, cluster, version } = route.value;
  const [reveal, setReveal] = useState(false);
  const head = useLoad(
    () => call<Version>("key", { key: name, revision: pastRevision(), bare: true }),
    [at],
    at ? 0 : 1000,
  );
  const loaded = useLoad(
    async () => head.data && call<Version>("key", { key: name, revision: pastRevision(), reveal }),
    [head.data?.modified, reveal],
  );
  const [last, setLast] = useState<Version>();
  useEffect(() => void (loaded.data && setLast(loaded.data)), [loaded.data]);
  const current = loaded.data ?? last;
  const id = cluster + " " + name;
  const [draft, showDraft] = useState(drafts.get(id));
  const setDraft = (next?: Draft) => (next ? drafts.set(id, next) : drafts.delete(id), showDraft(next));
  const [chosen, setChosen] = useState<Format>();
  const [saving, setSaving] = useState<{ base: Version; value: string }>();
  const [work, setWork] = useState<Work>();

  const value = current?.value ?? "";
  const isText = decode(value) !== null;
  const format = draft?.format ?? (isText ? (chosen ?? guessFormat(value)) : "hex");
  const editable = !!current?.version && current.value !== null && mayWrite(store, name);
  const edit = () =>
    editable &&
    !draft &&
    (go({ view: "keys", key: name }, true), setDraft({ base: current!, text: toText(value, format), format }));
  const review = () => draft && bytesOf(draft) !== null && setSaving({ base: draft.base, value: bytesOf(draft)! });
  const begin = (kind: Work["kind"]) =>
    setWork({ kind, prefix: name, start: name, end: name + "\0", count: 1, to: head.data!.readAt, single: true });
  useShortcut("e", edit);
  const words = t();

  function download() {
    const url = URL.createObjectURL(new Blob([toArray(value)], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), {
      href: url,
      download:
        show(name)
          .replace(/[^\w-]+/g, "_")
          .slice(-80) + ".bin",
    }).click();
    URL.revokeObjectURL(url);
  }

  return (
    <div
      class="one-key"
      onKeyDown={(event) => event.key === "s" && (event.ctrlKey || event.metaKey) && (event.preventDefault(), review())}
    >
      <Path name={name} view="keys" />
      <Await
        on={{ data: head.failure?.kind === "COMPACTED" ? undefined : current, failure: head.failure ?? loaded.failure }}
      >
        {(key) =>
          !key.version && !draft ? (
            <p class="empty">
              {words.noSuchKey} <a href={link({ view: "changes", key: name })}>{words.whatChanged}</a>
            </p>
          ) : (
            <>
              <div class="facts dim">
                {key.value !== null && <span>{size(key.size)}</span>}
                <span>{words.versionAt(number(key.version), number(key.modified))}</span>
                {key.lease && <LeaseLink id={key.lease} />}
              </div>
              <div class="tools">
                <span class="choice" role="group" aria-label={words.format}>
                  {(["text", "json", "yaml", "hex"] as const).map((each) => (
                    <button
                      aria-pressed={each === format && !version}
                      disabled={!!draft || (!isText && each !== "hex")}
                      onClick={() => (setChosen(each), go({ view: "keys", key: name, at }, true))}
                    >
                      {words.formats[each]}
                    </button>
                  ))}
                </span>
                <span class="gap" />
                {draft ? (
                  <>
                    <button onClick={() => setDraft()}>{words.discard}</button>
                    <button class="primary" disabled={bytesOf(draft) === null} onClick={review}>
                      {words.reviewAndSave}
                    </button>
                  </>
                ) : (
                  <>
                    {key.value !== null && <button onClick={download}>{words.download}</button>}
                    {mayWriteSome(store) && <button onClick={() => begin("copy")}>{words.copy}</button>}
                    {mayWrite(store, name) && (
                      <>
                        <button onClick={() => begin("rename")}>{words.rename}</button>
                        <button onClick={() => begin("delete")}>{words.delete}</button>
                      </>
                    )}
                    {editable && (
                      <button class="primary" onClick={edit}>
                        {words.edit}
                      </button>
                    )}
                  </>
                )}
              </div>
              {draft && !at && draft.base.modified !== key.modified && (
                <p class="note warn" role="status">
                  {words.changedMeanwhile}
                </p>
              )}
              {draft && bytesOf(draft) === null && <p class="note warn">{words.badHex}</p>}
              {draft ? (
                <Editor
                  key="draft"
                  format={format}
                  sides={[{ text: draft.text, label: words.value, edit: (text) => setDraft({ ...draft, text }) }]}
                />
              ) : version ? (
                <Difference name={name} before={Number(version)} after={pastRevision() || key.readAt} />
              ) : key.value === null ? (
                <Hidden reveal={() => setReveal(true)} />
              ) : (
                <>
                  <Cut values={[value]} />
                  <Editor format={format} sides={[{ text: toShown(value, format), label: words.value }]} />
                </>
              )}
              <Versions
                store={store}
                name={name}
                newest={key}
                revert={
                  draft
                    ? undefined
                    : async (revision) => {
                        const [base, old] = await Promise.all(
                          [0, revision].map((each) =>
                            call<Version>("key", { key: name, revision: each, reveal: true }),
                          ),
                        );
                        setSaving({ base, value: old.value! });
                      }
                }
              />
            </>
          )
        }
      </Await>
      {saving && (
        <Save
          name={name}
          {...saving}
          close={() => setSaving(undefined)}
          saved={() => (setDraft(), go({ view: "keys", key: name }, true))}
        />
      )}
      {work && <BulkEdit work={work} close={() => setWork(undefined)} />}
    </div>
  );
}

function LeaseLink({ id }: { id: string }) {
  const lease = useLoad(() => call<Lease>("lease", { id }), [id], 1000);
  return (
    <a href={link({ view: "leases", lease: id })}>
      {t().lease} {id}
      {lease.data && lease.data.seconds >= 0 && " · " + t().secondsLeft(number(lease.data.seconds))}
    </a>
  );
}

/** Shows the change, and saves it if the key is still as it was seen. A conflict is shown side by side. */
function Save(props: { name: string; base: Version; value: string; close: () => void; saved: () => void }) {
  const [theirs, setTheirs] = useState<Version>();
  const [merged, setMerged] = useState<string>();
  const stored = theirs ?? props.base;
  const format = guessFormat(stored.value!, props.value);
  const value = merged === undefined ? props.value : bytesOf({ base: stored, text: merged, format });
  const words = t();
  async function submit() {
    const { saved } = await call<{ saved: boolean }>("save", { key: props.name, value, seen: stored.modified });
    if (saved) (props.saved(), props.close());
    else setTheirs(await call("key", { key: props.name, reveal: true }));
  }
  return (
    <Dialog
      wide
      title={theirs ? words.conflict : words.saveTitle}
      close={props.close}
      verb={theirs ? words.overwrite : words.save}
      danger={!!theirs}
      disabled={value === null}
      submit={submit}
    >
      <p class="mono cut">{show(props.name)}</p>
      {theirs && (
        <p class="note warn" role="alert">
          {theirs.version ? words.conflictText(number(theirs.modified)) : words.conflictDeleted}
        </p>
      )}
      {guessFormat(stored.value!) === "json" && !isJson(decode(value ?? "") ?? "") && (
        <p class="note warn">{words.noLongerJson}</p>
      )}
      <Editor
        format={format}
        sides={[
          { text: toText(stored.value!, format), label: theirs ? words.theirs : words.stored },
          { text: merged ?? toText(props.value, format), label: words.yours, edit: theirs && setMerged },
        ]}
      />
      {stored.lease && <p class="dim">{words.leaseStays}</p>}
    </Dialog>
  );
}

function Versions({
  store,
  name,
  newest,
  revert,
}: {
  store: Store;
  name: string;
  newest: Version;
  revert?: (revision: number) => Promise<void>;
}) {
  const { at, version } = route.value;
  const [before, setBefore] = useState(0);
  const [failure, setFailure] = useState<Failure>();
  const loaded = useLoad(
    () =>
      call<{ versions: Version[]; compacted: boolean }>("versions", { key: name, revision: before || pastRevision() }),
    [before, at],
    at || before ? 0 : 2000,
  );
  const timeOf = useTimes(
    store,
    loaded.data?.versions.map((each) => each.modified).filter((each) => each >= store.oldest) ?? [],
  );
  const words = t();
  const mayRevert =
    revert &&
    !settings.value!.readOnly &&
    store.writable.some((span) => span.start <= name && (span.end === "\0" || name < span.end));
  return (
    <section>
      <h2>{words.versions}</h2>
      <Await on={{ ...loaded, failure: loaded.failure ?? failure }}>
        {({ versions, compacted }) => (
          <>
            <table>
              <Head names={[words.version, words.revision, store.hasClock ? words.time : "", ""]} />
              <tbody>
                {versions.map((each) => (
                  <tr key={each.modified} class={String(each.readAt) === version ? "chosen" : ""}>
                    <td>{number(each.version)}</td>
                    <td>{number(each.modified)}</td>
                    <td class="dim">
                      {each.modified >= store.oldest && <When store={store} time={timeOf(each.modified)} />}
                    </td>
                    <td class="number">
                      {each.modified !== newest.modified ? (
                        <a href={link({ view: "keys", key: name, at, version: String(each.readAt) })}>
                          {words.compare}
                        </a>
                      ) : (
                        !at && <span class="dim">{words.current}</span>
                      )}
                      {mayRevert && (at || each.modified !== newest.modified) && (
                        <button class="quiet" onClick={() => revert(each.readAt).catch(setFailure)}>
                          {words.revert}
                        </button>
                      )}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
            <p class="tools dim">
              {compacted
                ? words.olderCompacted
                : (versions.at(-1)?.version ?? 0) > 1 && (
                    <button onClick={() => setBefore(versions.at(-1)!.modified - 1)}>{words.older}</button>
                  )}
              {before > 0 && <button onClick={() => setBefore(0)}>{words.newest}</button>}
            </p>
          </>
        )}
      </Await>
    </section>
  );
}

export function NewKey({ prefix, close }: { prefix: string; close: () => void }) {
  const [name, setName] = useState(show(prefix));
  const [text, setText] = useState("");
  async function submit() {
    const { saved } = await call<{ saved: boolean }>("save", { key: parse(name), value: encode(text), seen: 0 });
    if (!saved) throw new Failure("EXISTS");
    close();
    go({ view: "keys", key: parse(name) });
  }
  return (
    <Dialog title={t().newKey} close={close} verb={t().create} disabled={!name} submit={submit}>
      <Field label={t().key} value={name} set={setName} />
      <Editor format="text" sides={[{ text, label: t().value, edit: setText }]} />
    </Dialog>
  );
}
