// The tree of keys. Only the rows on screen exist, and only their pages are kept fresh.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, type Child, Failure, type Page, type Store, useLoad } from "./api";
import { foldersOf, show } from "./bytes";
import { Icon, number, Problem } from "./parts";
import { go, pastRevision, route, separator } from "./route";
import { t } from "./text";

const ROW_PIXELS = 26;

/** A run of a folder's children, from `start` to before `next`. */
interface Run extends Page {
  prefix: string;
  start: string;
}

interface Row {
  depth: number;
  run: Run;
  /** Without a child, the row stands for the children that are not loaded: the `earlier` ones, or the later ones. */
  child?: Child;
  earlier?: boolean;
  position?: number;
}

/** The open folders, each with runs that follow one another. */
class Folders {
  readonly open = new Map<string, Run[]>();
  readonly changed = new Map<string, number>();

  private async fetch(prefix: string, start: string): Promise<Run> {
    return {
      prefix,
      start,
      ...(await call<Page>("children", { prefix, start, separator: separator(), revision: pastRevision() })),
    };
  }

  async load(prefix: string, start = "") {
    this.open.set(prefix, [await this.fetch(prefix, start)]);
  }

  async extend(last: Run) {
    const run = await this.fetch(last.prefix, last.next!);
    const runs = this.open.get(last.prefix);
    if (runs?.at(-1) === last) runs.push(run);
  }

  /** Reads a run again, and marks what has changed. */
  async refresh(old: Run) {
    const run = await this.fetch(old.prefix, old.start);
    const runs = this.open.get(old.prefix) ?? [];
    const at = runs.indexOf(old);
    if (at < 0) return;
    const following = runs[at + 1]?.start;
    if (following !== undefined && run.next !== null && run.next < following) {
      // New keys have pushed others out of the page, so a run for those comes between.
      runs.splice(at, 1, run, {
        ...run,
        start: run.next,
        next: following,
        revision: 0,
        children: old.children.filter((child) => child.key >= run.next!),
      });
    } else {
      runs[at] =
        following === undefined
          ? run
          : { ...run, next: following, children: run.children.filter((child) => child.key < following) };
    }
    const before = new Map(old.children.map((child) => [child.key, child.modified + " " + child.count]));
    for (const child of runs[at].children) {
      if (
        !pastRevision() &&
        (old.next === null || child.key < old.next) &&
        before.get(child.key) !== child.modified + " " + child.count
      )
        this.changed.set(child.key, Date.now());
    }
  }

  /** Opens the folders that lead to a key. Among a million siblings, the list starts at the key. */
  async reveal(key: string) {
    const folders = foldersOf(key, separator());
    for (const [depth, prefix] of folders.entries()) {
      const child = folders[depth + 1] ?? key;
      const covers = () =>
        this.open
          .get(prefix)
          ?.some((run) => child === prefix || (run.start <= child && (run.next === null || child < run.next)));
      if (!this.open.has(prefix)) await this.load(prefix);
      if (!covers()) await this.load(prefix, child);
    }
    // A folder that is alone in its parent opens too.
    for (let only = this.onlyChild(key); only?.folder && !this.open.has(only.key); only = this.onlyChild(only.key))
      await this.load(only.key);
  }

  private onlyChild(prefix: string) {
    const run = this.open.get(prefix)?.[0];
    return prefix === "" || prefix === separator()
      ? run?.children.length === 1 && run.next === null
        ? run.children[0]
        : undefined
      : undefined;
  }

  rows(prefix = "", depth = 1, rows: Row[] = []): Row[] {
    const runs = this.open.get(prefix) ?? [];
    if (runs[0]?.start) rows.push({ depth, run: runs[0], earlier: true });
    let position = 0;
    for (const run of runs) {
      for (const child of run.children) {
        rows.push({ depth, run, child, position: ++position });
        if (child.folder) this.rows(child.key, depth + 1, rows);
      }
    }
    if (runs.length && runs.at(-1)!.next !== null) rows.push({ depth, run: runs.at(-1)!, earlier: false });
    return rows;
  }
}

export function Tree({ store }: { store: Store }) {
  const [folders] = useState(() => new Folders());
  const [, setPaints] = useState(0);
  const [failure, setFailure] = useState<Failure>();
  const [top, setTop] = useState(0);
  const element = useRef<HTMLDivElement>(null);
  const repaint = () => setPaints((count) => count + 1);
  const change = (work: Promise<unknown>) => work.then(() => setFailure(undefined), setFailure).then(repaint);
  const { key, folder, at } = route.value;
  const wanted = key ?? folder ?? "";

  const rows = folders.rows();
  const first = Math.max(0, Math.floor(top / ROW_PIXELS) - 5);
  const visible = rows.slice(first, first + Math.ceil(innerHeight / ROW_PIXELS) + 10);
  const selected = rows.findIndex((row) => row.child?.key === wanted && row.child.folder === (key === undefined));

  // A click or an arrow key selects a row that is there already, and opens nothing.
  const revealed = useLoad(
    () => (selected >= 0 ? Promise.resolve(true) : folders.reveal(wanted).then(() => true)),
    [key, folder, at],
  );
  const refreshed = useLoad(
    async () => {
      const revision = pastRevision() || store.revision;
      const empty = [...folders.open.values()].flat().filter((run) => run.children.length === 0);
      for (const run of new Set([...empty, ...visible.map((row) => row.run)])) {
        if (at ? run.revision !== revision : run.revision < revision) await folders.refresh(run);
      }
      for (const [each, time] of folders.changed) if (Date.now() - time > 4000) folders.changed.delete(each);
      return Date.now();
    },
    [at],
    500,
  );

  const unloaded = visible.find((row) => row.earlier === false)?.run;
  useEffect(() => void (unloaded && change(folders.extend(unloaded))), [unloaded, failure && refreshed.data]);
  useLayoutEffect(() => {
    const box = element.current!;
    const y = selected * ROW_PIXELS;
    if (selected >= 0)
      box.scrollTop = Math.max(Math.min(box.scrollTop, y - 2 * ROW_PIXELS), y + 3 * ROW_PIXELS - box.clientHeight);
  }, [wanted, selected >= 0]);

  function select(row?: Row, replace = false) {
    if (row?.child) go({ view: "keys", at, [row.child.folder ? "folder" : "key"]: row.child.key }, replace);
    else if (row?.earlier) change(folders.load(row.run.prefix));
  }

  function toggle({ child }: Row) {
    if (child?.folder) change(folders.open.delete(child.key) ? Promise.resolve() : folders.load(child.key));
  }

  function onKeyDown(event: KeyboardEvent) {
    const row = rows[selected] as Row | undefined;
    const isOpen = row?.child?.folder && folders.open.has(row.child.key);
    const name = { j: "ArrowDown", k: "ArrowUp", h: "ArrowLeft", l: "ArrowRight" }[event.key] ?? event.key;
    if (name === "ArrowDown" || (name === "ArrowRight" && isOpen))
      select(
        rows.find((each, index) => index > selected && each.child),
        true,
      );
    else if (name === "ArrowUp") select(rows[selected - 1], true);
    else if (name === "Home" || name === "End")
      select(
        rows[name === "Home" ? "find" : "findLast"]((each) => each.child),
        true,
      );
    else if (row && (name === "ArrowRight" || name === "Enter" || (name === "ArrowLeft" && isOpen))) toggle(row);
    else if (row && name === "ArrowLeft")
      select(
        rows.findLast((each, index) => index < selected && each.depth < row.depth),
        true,
      );
    else return;
    event.preventDefault();
  }

  const problem = revealed.failure ?? refreshed.failure ?? failure;
  return (
    <>
      <Problem failure={problem} />
      {revealed.data && !problem && rows.length === 0 && <p class="empty">{t().noKeys}</p>}
      <div
        class="tree"
        ref={element}
        role={rows.length ? "tree" : "group"}
        aria-label={t().views.keys}
        tabIndex={0}
        aria-activedescendant={visible.includes(rows[selected]) ? "selected-row" : undefined}
        onKeyDown={onKeyDown}
        onScroll={(event) => setTop(event.currentTarget.scrollTop)}
      >
        <div role="none" style={{ height: rows.length * ROW_PIXELS + "px" }}>
          {visible.map((row, index) => {
            const { child, run } = row;
            const isSelected = first + index === selected;
            const isOpen = child?.folder ? folders.open.has(child.key) : undefined;
            const siblings = folders.open.get(run.prefix)!;
            return (
              <div
                key={child ? child.folder + child.key : `${row.earlier} ${run.prefix}`}
                id={isSelected ? "selected-row" : undefined}
                role="treeitem"
                aria-level={row.depth}
                aria-posinset={row.position}
                aria-setsize={siblings.length === 1 && !run.start && run.next === null ? run.children.length : -1}
                aria-selected={isSelected}
                aria-expanded={isOpen}
                class={child && folders.changed.has(child.key) ? "changed" : ""}
                title={child && show(child.key).slice(0, 500)}
                style={{
                  top: (first + index) * ROW_PIXELS + "px",
                  paddingLeft: Math.min(row.depth, 12) * 14 - 8 + "px",
                }}
                onClick={() => (select(row), toggle(row))}
              >
                {child?.folder ? <Icon name={isOpen ? "open" : "closed"} /> : <span class="icon" />}
                {child && <Icon name={child.folder ? "folder" : "key"} />}
                {child ? (
                  <Name text={show(child.key.slice(run.prefix.length)) || t().sameAsFolder} />
                ) : (
                  <span class="dim">{row.earlier ? t().earlierKeys : t().loading}</span>
                )}
                {child?.leased && <Icon name="lease" />}
                {child?.folder && <span class="count">{number(child.count)}</span>}
              </div>
            );
          })}
        </div>
      </div>
    </>
  );
}

/** A long name is cut in the middle, because its end tells it from its siblings. */
function Name({ text }: { text: string }) {
  const letters = [...text];
  const cut = letters.length > 24 ? letters.length - 12 : letters.length;
  return (
    <span class="name">
      <span>{letters.slice(0, Math.min(cut, 200)).join("")}</span>
      {letters.slice(cut).join("")}
    </span>
  );
}
