// Every view is a link. Its state is in the URL's fragment, which no server or proxy sees.
import { signal } from "@preact/signals";
import { parse, show } from "./bytes";

export interface Route {
  cluster?: string;
  view?: "keys" | "changes" | "usage" | "leases";
  /** The selected key or folder; `folder` tells which. */
  key?: string;
  folder?: string;
  separator?: string;
  /** The revision that is looked at, instead of the present. */
  at?: string;
  version?: string;
  from?: string;
  to?: string;
  lease?: string;
  token?: string;
}

function read(): Route {
  return Object.fromEntries(
    [...new URLSearchParams(location.hash.slice(1))].map(([name, text]) => [name, parse(text)]),
  );
}

export const route = signal(read());
addEventListener("hashchange", () => (route.value = read()));

/** A link within the current cluster. */
export function link(to: Route): string {
  const all = Object.entries({ cluster: route.value.cluster, separator: route.value.separator, ...to });
  const pairs = all.filter(([, text]) => text !== undefined).map(([name, text]) => [name, show(text!)]);
  return "#" + new URLSearchParams(pairs).toString().replaceAll("%2F", "/");
}

export function go(to: Route, replace = false) {
  history[replace ? "replaceState" : "pushState"](null, "", link(to));
  route.value = read();
}

export const separator = () => route.value.separator ?? "/";
export const pastRevision = () => Number(route.value.at) || 0;
