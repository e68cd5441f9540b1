// The view of keys: the tree on the left, and the selected key or folder on the right.
import { useRef, useState } from "preact/hooks";
import { call, mayWrite, mayWriteSome, type Page, type Store, useLoad } from "./api";
import { endOfPrefix, foldersOf, parse, show } from "./bytes";
import { KeyPane, NewKey } from "./KeyPane";
import { Await, Head, Icon, number, Path, useShortcut } from "./parts";
import { BulkEdit, type Work } from "./BulkEdit";
import { go, link, pastRevision, route, separator } from "./route";
import { t } from "./text";
import { Timeline } from "./Timeline";
import { Tree } from "./Tree";

export function Keys({ store }: { store: Store }) {
  const { key, folder, at } = route.value;
  const [creating, setCreating] = useState(false);
  useShortcut("n", () => setCreating(mayWriteSome(store)));
  return (
    <>
      <Timeline store={store} />
      <div class={"split " + (at ? "past" : "")}>
        <div class="side">
          <div class="tools">
            <Jump />
            <select
              aria-label={t().separator}
              title={t().separator}
              value={separator()}
              onChange={(event) => go({ view: "keys", key, at, separator: event.currentTarget.value })}
            >
              {[...new Set(["/", ":", ".", "", separator()])].map((each) => (
                <option value={each}>{each || t().flat}</option>
              ))}
            </select>
            {mayWriteSome(store) && <button onClick={() => setCreating(true)}>{t().newKey}</button>}
          </div>
          <Tree key={separator()} store={store} />
        </div>
        <div class="pane">
          {key !== undefined ? (
            <KeyPane key={key} store={store} name={key} />
          ) : (
            <FolderPane key={folder} store={store} prefix={folder ?? ""} />
          )}
        </div>
      </div>
      {creating && (
        <NewKey
          prefix={
            folder ??
            (key === undefined ? store.writable[0].start.replace(/^\0$/, "") : foldersOf(key, separator()).at(-1)!)
          }
          close={() => setCreating(false)}
        />
      )}
    </>
  );
}

/** Goes to a key or folder by its name. The suggestions come from the store, not from what is loaded. */
function Jump() {
  const [text, setText] = useState("");
  const input = useRef<HTMLInputElement>(null);
  const find = (prefix: string) => call<Page>("children", { prefix, separator: separator(), revision: pastRevision() });
  const found = useLoad(async () => (text ? (await find(parse(text))).children.slice(0, 12) : []), [text]);
  useShortcut("/", () => input.current!.select());
  async function onKeyDown(event: KeyboardEvent) {
    if (event.key === "Tab" && !event.shiftKey && found.data?.length && show(found.data[0].key) !== text) {
      event.preventDefault();
      setText(show(found.data[0].key));
    } else if (event.key === "Enter" && text) {
      const name = parse(text);
      const isFolder = separator() !== "" && name.endsWith(separator());
      const child = isFolder ? undefined : (await find(name).catch(() => null))?.children[0];
      go({ view: "keys", at: route.value.at, [isFolder || child?.folder ? "folder" : "key"]: child?.key ?? name });
      setText("");
      document.querySelector<HTMLElement>(".tree")!.focus();
    }
  }
  return (
    <>
      <input
        ref={input}
        class="jump"
        list="suggestions"
        aria-label={t().jump}
        placeholder={t().jump}
        spellcheck={false}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <datalist id="suggestions">
        {found.data?.map((child) => (
          <option value={show(child.key)} />
        ))}
      </datalist>
    </>
  );
}

function FolderPane({ store, prefix }: { store: Store; prefix: string }) {
  const page = useLoad(
    () => call<Page>("children", { prefix, separator: separator(), revision: pastRevision() }),
    [route.value.at, separator()],
    2000,
  );
  const [work, setWork] = useState<Work>();
  const end = endOfPrefix(prefix);
  const words = t();
  const begin = (kind: Work["kind"]) =>
    setWork({ kind, prefix, start: prefix, end, count: page.data!.count, to: page.data!.revision });
  return (
    <>
      <Path name={prefix} view="keys" />
      <Await on={page}>
        {(data) => (
          <>
            <div class="tools">
              <b>{words.keyCount(data.count, number(data.count))}</b>
              <a href={link({ view: "changes", folder: prefix })}>{words.whatChanged}</a>
              <a href={link({ view: "usage", folder: prefix })}>{words.whatFills}</a>
              <span class="gap" />
              {prefix && data.count > 0 && mayWriteSome(store) && (
                <button onClick={() => begin("copy")}>{words.copy}</button>
              )}
              {prefix && data.count > 0 && mayWrite(store, prefix, end) && (
                <>
                  <button onClick={() => begin("rename")}>{words.rename}</button>
                  <button onClick={() => begin("delete")}>{words.delete}</button>
                </>
              )}
            </div>
            {!prefix && store.user && (
              <p class="dim">
                {store.readable[0].start === "\0" && store.readable[0].end === "\0"
                  ? words.loggedInAs(store.user)
                  : words.restricted(store.user)}
              </p>
            )}
            {data.children.length > 0 && (
              <table>
                <Head names={[words.name, words.keys, words.revision]} numeric={[1, 2]} />
                <tbody>
                  {data.children.slice(0, 25).map((child) => (
                    <tr>
                      <td class="cut">
                        <Icon name={child.folder ? "folder" : "key"} />{" "}
                        <a
                          class="mono"
                          href={link({
                            view: "keys",
                            at: route.value.at,
                            [child.folder ? "folder" : "key"]: child.key,
                          })}
                        >
                          {show(child.key.slice(prefix.length)).slice(0, 200) || words.sameAsFolder}
                        </a>
                      </td>
                      <td class="number">{child.folder && number(child.count)}</td>
                      <td class="number dim">{!child.folder && number(child.modified)}</td>
                    </tr>
                  ))}
                </tbody>
              </table>
            )}
            {data.children.length > 25 && <p class="dim">{words.moreInTree}</p>}
          </>
        )}
      </Await>
      {work && <BulkEdit work={work} close={() => setWork(undefined)} />}
    </>
  );
}
