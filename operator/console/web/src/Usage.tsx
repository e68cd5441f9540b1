// What fills the store: keys, bytes and writes by folder.
import { useState } from "preact/hooks";
import { call, type Page, useLoad } from "./api";
import { show } from "./bytes";
import { Await, Head, Icon, number, Path, size } from "./parts";
import { link, route, separator } from "./route";
import { t } from "./text";

interface Row {
  key: string;
  folder: boolean;
  others: boolean;
  count: number;
  bytes: number;
  writes: number;
  read: number;
}

const MEASURES = ["bytes", "count", "writes"] as const;

/** A folder that is alone in its parent tells nothing, so its children are shown. */
async function measure(prefix: string, start = "", depth = 0): Promise<Row[]> {
  const { children, next } = await call<Page>("children", { prefix, separator: separator() });
  return children.length === 1 && next === null && children[0].folder && depth < 10
    ? measure(children[0].key, start, depth + 1)
    : call("usage", { prefix, start, separator: separator() });
}

export function Usage() {
  const prefix = route.value.folder ?? "";
  const [by, setBy] = useState<(typeof MEASURES)[number]>("bytes");
  const loaded = useLoad(() => measure(prefix, route.value.from), [prefix, route.value.from]);
  const words = t();
  return (
    <div class="page">
      <Path name={prefix} view="usage" />
      <div class="tools">
        <span class="choice" role="group" aria-label={words.sortBy}>
          {MEASURES.map((each) => (
            <button aria-pressed={each === by} onClick={() => setBy(each)}>
              {words.measures[each]}
            </button>
          ))}
        </span>
        <span class="dim">{words.usageText}</span>
      </div>
      <Await on={loaded}>
        {(rows) => {
          const total = rows.reduce((sum, row) => sum + row[by], 0);
          return rows.length === 0 ? (
            <p class="empty">{words.noKeys}</p>
          ) : (
            <table class="usage">
              <Head
                names={[words.name, words.share, ...MEASURES.map((each) => words.measures[each])]}
                numeric={[2, 3, 4]}
              />
              <tbody>
                {rows
                  .toSorted((a, b) => b[by] - a[by])
                  .map((row) => {
                    const about = row.read < row.count ? "≈ " : "";
                    return (
                      <tr>
                        <td class="cut">
                          {!row.others ? (
                            <>
                              <Icon name={row.folder ? "folder" : "key"} />{" "}
                              <a
                                class="mono"
                                href={link(
                                  row.folder ? { view: "usage", folder: row.key } : { view: "keys", key: row.key },
                                )}
                              >
                                {show(row.key).slice(0, 300)}
                              </a>
                            </>
                          ) : (
                            <a href={link({ view: "usage", folder: prefix, from: row.key })}>{words.allOthers}</a>
                          )}
                        </td>
                        <td>
                          <div class="share">
                            <div class="bar">
                              <i style={{ width: (100 * row[by]) / total + "%" }} />
                            </div>
                            {((100 * row[by]) / total).toFixed(0)}%
                          </div>
                        </td>
                        <td class="number">{row.read ? about + size(row.bytes) : "–"}</td>
                        <td class="number">{number(row.count)}</td>
                        <td class="number">{row.read ? about + number(row.writes) : "–"}</td>
                      </tr>
                    );
                  })}
              </tbody>
            </table>
          );
        }}
      </Await>
    </div>
  );
}
