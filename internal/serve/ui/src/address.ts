// Routes live in the URL fragment, so the web UI works under any path. Names are parameters, so they can be any text.
import { computed, signal } from "@preact/signals";

export type Params = Record<string, string | number | undefined>;

const hash = signal(location.hash);
addEventListener("hashchange", () => {
  hash.value = location.hash;
});

export const view = computed(() => hash.value.replace(/^#\/?|\?.*/g, ""));
const params = computed(() => new URLSearchParams(hash.value.replace(/^[^?]*/, "")));

export const param = (name: string) => params.value.get(name) ?? undefined;

export function query(all: Params): string {
  const given = Object.entries(all).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]));
  return given.length ? `?${new URLSearchParams(given)}` : "";
}

export const href = (name: string, all: Params = {}) => `#/${name}${query(all)}`;

/** Returns the URL of the current view with some parameters changed. */
export const here = (changed: Params) => href(view.value, { ...Object.fromEntries(params.value), ...changed });

/** Changes parameters, so that Back undoes the change. */
export function go(changed: Params) {
  location.assign(here(changed));
  hash.value = location.hash;
}

/** Changes parameters without adding a browser history entry. */
export function amend(changed: Params) {
  history.replaceState(history.state, "", here(changed));
  hash.value = location.hash;
}

/** With several targets, `kraftside ui` serves an overview, and each cluster under its own path. */
export const overviewPath = "/-/targets/";
export const isOverview = location.pathname === overviewPath;
export const targetPath = (name: string) => `/-/target/${name}/`;
export const target = /^\/-\/target\/([^/]+)\/$/.exec(location.pathname)?.[1];
