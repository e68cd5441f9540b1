// The calls of ConsoleApi.java, and a hook that keeps an answer fresh.
import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import { route } from "./route";

export interface Span {
  start: string;
  end: string;
}
export interface Store {
  user: string;
  readable: Span[];
  writable: Span[];
  revision: number;
  oldest: number;
  hasClock: boolean;
}
export interface Child {
  key: string;
  folder: boolean;
  count: number;
  modified: number;
  leased: boolean;
}
export interface Page {
  revision: number;
  count: number;
  children: Child[];
  next: string | null;
}
export interface Version {
  value: string | null;
  size: number;
  created: number;
  modified: number;
  version: number;
  lease: string;
  readAt: number;
}
export interface Lease {
  id: string;
  seconds: number;
  granted: number;
  count: number;
  keys: string[];
}
export interface MemberStatus {
  name: string;
  memberID?: string;
  role: string;
  healthy: boolean;
  restarting?: boolean;
  message?: string;
  nodeName?: string;
  replacementTime?: string;
}
export interface StoreCluster {
  metadata: { name: string; namespace: string; generation: number };
  spec: { replicas: number };
  status?: {
    health?: string;
    members?: MemberStatus[];
    readyReplicas?: number;
    votingReplicas?: number;
    failuresTolerated?: number;
    leader?: string;
    version?: string;
    change?: { type: string; member: string; cause: string; message: string };
  };
}
export interface Answer {
  id: string;
  name: string;
  learner: boolean;
  answers: boolean;
  leader: string;
  version: string;
  applied: number;
  bytes: number;
  quota: number;
  errors: string[];
}
export interface Survey {
  members: Answer[];
  counters: Record<string, Record<string, number>>;
}

/** A failed call. `kind` is a Rejection.Kind, or OFFLINE if the console itself did not answer. */
export class Failure extends Error {
  constructor(
    readonly kind: string,
    details = "",
  ) {
    super(details);
  }
}

export const settings = signal<{ operated: boolean; readOnly: boolean } | null>(null);
export const sessionEnded = signal(false);

/** Raised after each change from this page, so that all views read again. */
export const changesMade = signal(0);

let lastInput = Date.now();
for (const type of ["pointerdown", "keydown", "wheel"]) addEventListener(type, () => (lastInput = Date.now()), true);

export async function call<T>(name: string, body: object = {}): Promise<T> {
  let response, answer;
  try {
    response = await fetch("api/" + name, {
      method: "POST",
      headers: { "X-Kvorum-Console": Date.now() - lastInput < 10_000 ? "active" : "idle" },
      body: JSON.stringify({ cluster: route.value.cluster, ...body }),
    });
    answer = await response.json();
  } catch {
    throw new Failure("OFFLINE");
  }
  if (response.ok) return answer;
  if (answer.error === "SESSION_ENDED") sessionEnded.value = true;
  throw new Failure(answer.error, answer.details);
}

export interface Loaded<T> {
  data?: T;
  failure?: Failure;
}

/**
 * Loads when `inputs` change, and again every `period` milliseconds while the page is visible. A slow answer stretches
 * the period, so a page takes at most a fifth of a member's time. The last data stay while calls fail.
 */
export function useLoad<T>(load: () => Promise<T>, inputs: unknown[], period = 0): Loaded<T> {
  const id = JSON.stringify([route.value.cluster, inputs]);
  const [state, setState] = useState<Loaded<T> & { id?: string }>({});
  const latest = useRef(load);
  latest.current = load;
  useEffect(() => {
    let timer = 0;
    let current = true;
    async function run(first: boolean) {
      const began = performance.now();
      let again = period;
      try {
        const data = first || !document.hidden ? await latest.current() : undefined;
        if (current && data !== undefined) setState({ id, data });
      } catch (failure) {
        if (current)
          setState((old) => ({ id, data: old.id === id ? old.data : undefined, failure: failure as Failure }));
        if (["OFFLINE", "UNREACHABLE", "KUBERNETES", "BUSY"].includes((failure as Failure).kind)) again ||= 2000;
      }
      if (current && again)
        timer = setTimeout(run, Math.max(again, Math.min(5000, 4 * (performance.now() - began))), false);
    }
    run(true);
    return () => ((current = false), clearTimeout(timer));
  }, [id, period, changesMade.value]);
  return state.id === id ? state : {};
}

const reaches = (span: Span, end: string) => span.end === "\0" || (end !== "" && span.end >= end);

/** Whether the page offers to write the keys from `start` to before `end`. The store still decides. */
export function mayWrite(store: Store, start: string, end = start + "\0"): boolean {
  return mayWriteSome(store) && store.writable.some((span) => span.start <= (start || "\0") && reaches(span, end));
}

export const mayWriteSome = (store: Store) => !settings.value?.readOnly && !route.value.at && store.writable.length > 0;
