// The store's history as a strip, newest on the right, and the choice of a moment in it.
import { useState } from "preact/hooks";
import { call, type Store, useLoad } from "./api";
import { clock, Dialog, Field, number, useTimes } from "./parts";
import { go, pastRevision, route } from "./route";
import { t } from "./text";

const BARS = 120;
const PROBES = 250;

/** For each bar, the revision at its end and the number of revisions in it. Without a clock the axis is the revisions. */
async function history(store: Store) {
  const total = store.revision - store.oldest;
  const spread = (count: number) =>
    Array.from({ length: count + 1 }, (_, at) => store.oldest + Math.round((total * at) / count));
  if (!store.hasClock) return { ends: spread(BARS), start: 0 };
  const revisions = spread(PROBES);
  const now = Date.now();
  const times = (await call<number[]>("times", { revisions })).map((time) => Math.min(now, time || now));
  const start = Math.min(times[0] - 1, now - 60_000);
  const ends = Array.from(
    { length: BARS + 1 },
    (_, bar) => revisions[times.findLastIndex((time) => time <= start + ((now - start) * bar) / BARS)] ?? store.oldest,
  );
  return { ends, start };
}

export function Timeline({ store }: { store: Store }) {
  const { data } = useLoad(() => history(store), [], 5000);
  const [choosing, setChoosing] = useState(false);
  const [dragged, setDragged] = useState<number>();
  const at = pastRevision();
  const timeOf = useTimes(store, at ? [at] : []);
  const ends = data?.ends ?? [];
  const counts = ends.slice(1).map((end, bar) => end - ends[bar]);
  const most = Math.max(1, ...counts);
  const found = ends.findIndex((end) => end >= at);
  const position = !at ? BARS : dragged !== undefined && ends[dragged] === at ? dragged : found < 0 ? BARS : found;
  const look = (revision?: number) =>
    go({ ...route.value, version: undefined, at: revision ? String(revision) : undefined }, !!at);
  const words = t();
  return (
    <div class={"timeline " + (at ? "past" : "")}>
      <span class="dim">{data?.start ? clock(data.start) : words.revisionNumber(number(store.oldest))}</span>
      <div
        class={"track " + (store.oldest > 1 ? "compacted" : "")}
        title={store.hasClock ? words.dragHint : words.noClock}
      >
        <svg viewBox={`0 0 ${BARS} 1`} preserveAspectRatio="none" aria-hidden="true">
          {store.hasClock &&
            counts.map(
              (count, bar) =>
                count > 0 && <rect x={bar + 0.1} width={0.8} y={0.85 - 0.85 * Math.sqrt(count / most)} height={1} />,
            )}
        </svg>
        <input
          type="range"
          aria-label={words.dragHint}
          aria-valuetext={words.revisionNumber(number(at || store.revision))}
          max={BARS}
          value={position}
          onInput={({ currentTarget: { valueAsNumber: bar } }) => (
            setDragged(bar),
            look(bar === BARS ? undefined : ends[bar])
          )}
        />
      </div>
      <span class="moment" role={at ? "status" : undefined}>
        {at ? (
          <b>
            {words.asOf(number(at))}
            {timeOf(at) && " · " + clock(timeOf(at)!)}
          </b>
        ) : (
          <>
            <span class="dot live" />
            {words.live(number(store.revision))}
          </>
        )}
      </span>
      {at > 0 && (
        <button class="primary" onClick={() => look()}>
          {words.backToNow}
        </button>
      )}
      <button onClick={() => setChoosing(true)}>{words.goToPast}</button>
      {choosing && <Moment store={store} title={words.goToPast} choose={look} close={() => setChoosing(false)} />}
    </div>
  );
}

/** Asks for a time or a revision, and gives the revision. */
export function Moment({
  store,
  title,
  choose,
  close,
}: {
  store: Store;
  title: string;
  choose: (revision: number) => void;
  close: () => void;
}) {
  const [time, setTime] = useState(
    new Date(Date.now() - (new Date().getTimezoneOffset() + 5) * 60_000).toISOString().slice(0, 19),
  );
  const [revision, setRevision] = useState("");
  async function submit() {
    choose(Number(revision) || (await call<number>("revisionAt", { time: new Date(time).getTime() })));
    close();
  }
  const words = t();
  return (
    <Dialog
      title={title}
      close={close}
      verb={words.go}
      disabled={!(Number(revision) > 0 || (store.hasClock && time))}
      submit={submit}
    >
      {store.hasClock && (
        <Field label={words.time} type="datetime-local" value={time} set={(text) => (setTime(text), setRevision(""))} />
      )}
      <Field
        label={store.hasClock ? words.orRevision : words.revision}
        type="number"
        value={revision}
        set={setRevision}
      />
      <p class="dim">
        {words.keptRevisions(number(store.oldest), number(store.revision))}{" "}
        {store.hasClock ? words.clockPrecision : words.noClock}
      </p>
    </Dialog>
  );
}
