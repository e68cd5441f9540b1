// The leases: their time left, their keys, and revoking one.
import { useState } from "preact/hooks";
import { call, type Lease, mayWriteSome, type Store, useLoad } from "./api";
import { show } from "./bytes";
import { Await, Dialog, Head, number } from "./parts";
import { go, link, route } from "./route";
import { t } from "./text";

const PAGE_LEASES = 100;

export function Leases({ store }: { store: Store }) {
  const [offset, setOffset] = useState(0);
  const loaded = useLoad(() => call<{ count: number; leases: Lease[] }>("leases", { offset }), [offset], 2000);
  const words = t();
  return (
    <div class="page">
      <h1>
        {words.views.leases}
        {loaded.data && <span class="dim"> · {number(loaded.data.count)}</span>}
      </h1>
      {loaded.failure?.kind === "DENIED" ? (
        <p class="empty">{words.leasesDenied}</p>
      ) : (
        <Await on={loaded}>
          {({ count, leases }) =>
            count === 0 ? (
              <p class="empty">{words.noLeases}</p>
            ) : (
              <>
                <table class="usage">
                  <Head names={[words.lease, words.timeLeft, words.granted]} numeric={[2]} />
                  <tbody>
                    {leases
                      .filter((each) => each.seconds >= 0)
                      .map((each) => (
                        <tr key={each.id}>
                          <td>
                            <a class="mono" href={link({ view: "leases", lease: each.id })}>
                              {each.id}
                            </a>
                          </td>
                          <td>
                            <div class="share">
                              <div class="bar">
                                <i style={{ width: (100 * each.seconds) / each.granted + "%" }} />
                              </div>
                              {words.seconds(number(each.seconds))}
                            </div>
                          </td>
                          <td class="number">{words.seconds(number(each.granted))}</td>
                        </tr>
                      ))}
                  </tbody>
                </table>
                <p class="tools">
                  {offset > 0 && <button onClick={() => setOffset(offset - PAGE_LEASES)}>{words.previous}</button>}
                  {offset + PAGE_LEASES < count && (
                    <button onClick={() => setOffset(offset + PAGE_LEASES)}>{words.more}</button>
                  )}
                </p>
              </>
            )
          }
        </Await>
      )}
      {route.value.lease && <OneLease id={route.value.lease} store={store} />}
    </div>
  );
}

function OneLease({ id, store }: { id: string; store: Store }) {
  const loaded = useLoad(() => call<Lease>("lease", { id, keys: true }), [id]);
  const close = () => go({ view: "leases" });
  const words = t();
  const revocable = loaded.data && loaded.data.seconds >= 0 && mayWriteSome(store);
  return (
    <Dialog
      title={words.lease + " " + id}
      close={close}
      danger
      verb={revocable ? words.revoke(loaded.data!.count, number(loaded.data!.count)) : undefined}
      submit={() => call("revoke", { id }).then(close)}
    >
      <Await on={loaded}>
        {(lease) =>
          lease.seconds < 0 ? (
            <p>{words.leaseEnded}</p>
          ) : (
            <>
              <p>
                {words.secondsLeft(number(lease.seconds))} · {words.keyCount(lease.count, number(lease.count))}
              </p>
              <ul class="scroll">
                {lease.keys.map((key) => (
                  <li class="cut">
                    <a class="mono" href={link({ view: "keys", key })}>
                      {show(key).slice(0, 300)}
                    </a>
                  </li>
                ))}
              </ul>
            </>
          )
        }
      </Await>
    </Dialog>
  );
}
