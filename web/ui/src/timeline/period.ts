// The time that a timeline shows. In the address it is ?last=6h, or ?from= and ?to= in milliseconds, as Grafana gives them.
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

/** The period of the address, unless that follows the clock. */
export function fixed(): Period | undefined {
  const [from, to] = [Number(param("from")), Number(param("to"))];
  return 0 <= from && from < to && to < latest ? { from, to } : undefined;
}

export const inAddress = (p: Period): Params => ({ from: Math.floor(p.from), to: Math.ceil(p.to), last: undefined });

export function inQuestion(): Params {
  const p = fixed();
  return p ? { since: new Date(p.from).toISOString(), until: new Date(p.to).toISOString() } : { last: param("last") };
}

/** The period that ends now. Unless one was chosen, it leaves out the part of the hour before anything is known. */
export function following(t: api.Timeline): Period {
  const [since, now] = [Date.parse(t.since), Date.parse(t.now)];
  const first = param("last") || !t.firstAt ? since : Math.min(Date.parse(t.firstAt), now - minute);
  const margin = (now - Math.max(since, first)) / 25;
  return { from: Math.max(since, first - margin), to: now + margin };
}

/** Moved by a part of its length. */
export function moved({ from, to }: Period, part: number): Period {
  const by = part * (to - from);
  return { from: from + by, to: to + by };
}

/** So many times as long, around a part of its length. */
export function zoomed({ from, to }: Period, times: number, around = 0.5): Period {
  const length = Math.min(Math.max(times * (to - from), shortest), longest);
  const still = from + around * (to - from);
  return { from: still - around * length, to: still + (1 - around) * length };
}
