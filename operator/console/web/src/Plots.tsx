// Small live plots of the time since the page was opened.
import { useEffect, useMemo, useRef } from "preact/hooks";
import type uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { Survey } from "./api";
import { number, size } from "./parts";
import { t } from "./text";

const MAX_SAMPLES = 300;

interface Sample {
  time: number;
  survey: Survey;
  requests: number | null;
  latency: number | null;
  bytes: number;
}

/** How much a counter has grown, over the members that have answered twice and not restarted. */
function growth(before: Survey, after: Survey, name: string): number | null {
  const parts = Object.keys(after.counters)
    .map((url) => after.counters[url][name] - before.counters[url]?.[name])
    .filter((part) => part >= 0);
  return parts.length ? parts.reduce((a, b) => a + b) : null;
}

export function Plots({ survey }: { survey: Survey }) {
  const samples = useRef<Sample[]>([]).current;
  const isKvorum = Object.values(survey.counters).some((each) => "kvorum_write_duration_seconds_count" in each);
  useMemo(() => {
    const time = Date.now() / 1000;
    const last = samples.at(-1);
    const since = (name: string) => (last ? growth(last.survey, survey, name) : null);
    const timer = isKvorum ? "kvorum_write_duration_seconds" : "etcd_disk_wal_fsync_duration_seconds";
    const [requests, writes] = [since("grpc_server_handled_total"), since(timer + "_count")];
    samples.push({
      time,
      survey,
      requests: requests === null ? null : requests / (time - last!.time),
      latency: writes ? (1000 * since(timer + "_sum")!) / writes : null,
      bytes: Math.max(0, ...survey.members.map((each) => each.bytes)),
    });
    samples.splice(0, samples.length - MAX_SAMPLES);
  }, [survey]);
  const quota = Math.max(0, ...survey.members.map((each) => each.quota));
  const words = t();
  return (
    <div class="plots">
      <Plot title={words.requests} samples={samples} name="requests" format={(value) => number(Math.round(value))} />
      <Plot
        title={isKvorum ? words.writeLatency : words.syncLatency}
        samples={samples}
        name="latency"
        format={(value) => value.toFixed(1) + " ms"}
      />
      <Plot
        title={quota ? words.sizeOfQuota(size(quota)) : words.sizeWithoutQuota}
        samples={samples}
        name="bytes"
        format={size}
        top={quota}
      />
    </div>
  );
}

function Plot({
  title,
  samples,
  name,
  format,
  top,
}: {
  title: string;
  samples: Sample[];
  name: "requests" | "latency" | "bytes";
  format: (value: number) => string;
  top?: number;
}) {
  const element = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  useEffect(() => {
    import("uplot").then(({ default: Chart }) => {
      if (!element.current) return;
      const color = () => getComputedStyle(document.body).getPropertyValue("--accent");
      const box = { width: element.current.clientWidth, height: 56 };
      plot.current ??= new Chart(
        {
          ...box,
          legend: { show: false },
          cursor: { show: false },
          axes: [{ show: false }, { show: false }],
          padding: [4, 0, 3, 0],
          scales: {
            x: { range: (_, first, last) => [Math.min(first, last - 20), last] },
            y: { range: (_, __, most) => [0, top || most * 1.2 || 1] },
          },
          series: [
            {},
            { stroke: color, fill: () => color() + "22", width: 1.5, points: { show: false }, spanGaps: true },
          ],
        },
        [],
        element.current,
      );
      plot.current.setSize(box);
      plot.current.setData([samples.map((each) => each.time), samples.map((each) => each[name])]);
    });
  });
  useEffect(() => () => plot.current?.destroy(), []);
  const value = samples.at(-1)![name];
  return (
    <figure>
      <figcaption class="line">
        <span class="dim">{title}</span>
        <b>{value === null ? "–" : format(value)}</b>
      </figcaption>
      <div ref={element} aria-hidden="true" />
    </figure>
  );
}
