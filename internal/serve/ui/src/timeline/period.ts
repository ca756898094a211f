// The time range of a timeline. In the URL it is ?last=6h, or ?from= and ?to= in milliseconds, as in Grafana.
import { type Params, param } from "../address";
import type * as api from "../api";
import { day, minute } from "../words";

export interface Period {
  from: number;
  to: number;
}

export const shortest = 200;
const longest = 31 * day;
const latest = Date.UTC(9000, 0);

/** Returns the period in the URL, else the default period, or undefined if the timeline follows the current time. */
export function fixed(around?: Period): Period | undefined {
  const [from, to] = [Number(param("from")), Number(param("to"))];
  return 0 <= from && from < to && to < latest ? { from, to } : param("last") ? undefined : around;
}

export const inAddress = (p: Period): Params => ({ from: Math.floor(p.from), to: Math.ceil(p.to), last: undefined });

export function inQuestion(around?: Period): Params {
  const p = fixed(around);
  return p ? { since: new Date(p.from).toISOString(), until: new Date(p.to).toISOString() } : { last: param("last") };
}

/** Returns the period that ends now. By default, it omits the part of the last hour that precedes the first known event. */
export function following(t: api.Timeline): Period {
  const [since, now] = [Date.parse(t.since), Date.parse(t.now)];
  const known = [t.firstAt, t.offsetEvents?.at(-1)?.at].flatMap((at) => (at ? Date.parse(at) : []));
  const first = param("last") || !known.length ? since : Math.min(...known, now - minute);
  const margin = (now - Math.max(since, first)) / 25;
  return { from: Math.max(since, first - margin), to: now + margin };
}

/** Omits the part of a period that precedes everything known about it. */
export function withoutEmptyStart({ from, to }: Period, t: api.Timeline, lag?: api.LagHistory): Period {
  const starts = [t.firstAt, t.offsetEvents?.at(-1)?.at, lag?.spans[0]?.from, ...(t.incidents ?? []).map((i) => i.start)];
  const first = Math.min(...starts.flatMap((at) => (at ? Date.parse(at) : [])));
  return first < to ? { from: Math.max(from, first - (to - first) / 25), to } : { from, to };
}

/** Shifts a period by a fraction of its length. */
export function moved({ from, to }: Period, part: number): Period {
  const by = part * (to - from);
  return { from: from + by, to: to + by };
}

/** Scales a period's length by a factor, around a fixed point that is given as a fraction of the length. */
export function zoomed({ from, to }: Period, times: number, around = 0.5): Period {
  const length = Math.min(Math.max(times * (to - from), shortest), longest);
  const still = from + around * (to - from);
  return { from: still - around * length, to: still + (1 - around) * length };
}

/** Shifts the result of a zoom, so that a time that was in view stays there. A pan may leave it. */
export function keepingInView(before: Period, after: Period, at?: number): Period {
  const times = (after.to - after.from) / (before.to - before.from);
  if (at === undefined || at < before.from || at > before.to || times > 0.999) return after;
  return zoomed(before, times, (at - before.from) / (before.to - before.from));
}
