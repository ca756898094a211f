// Turns what happened into what is drawn. Things too close to be pointed at become one mark with a number, so the
// work of a frame depends on the size of the screen, and not on that of the cluster.
import type * as api from "../api";
import type { Period } from "./period";

export interface Mark<T> extends Period {
  left: number;
  width: number;
  items: [T, ...T[]];
}

/** Pixels from the beginning of one mark to that of the next, at least. */
const spacing = 28;

/** The marks of items, which are in the order of their beginnings. */
export function marksOf<T extends Period>(items: T[], period: Period, width: number): Mark<T>[] {
  const x = (at: number) => Math.min(Math.max(((at - period.from) / (period.to - period.from)) * width, 0), width);
  const marks: Mark<T>[] = [];
  for (const item of items) {
    if (item.to < period.from || item.from > period.to) continue;
    const [last, left] = [marks.at(-1), Math.min(x(item.from), width - spacing)];
    if (last && left < last.left + spacing) {
      last.items.push(item);
      last.to = Math.max(last.to, item.to);
    } else {
      marks.push({ from: item.from, to: item.to, left, width: 0, items: [item] });
    }
  }
  marks.forEach((m, i) => {
    m.width = Math.min(x(m.to) - x(m.from), (marks[i + 1]?.left ?? Infinity) - 1 - m.left);
  });
  return marks;
}

/** A rebalance, or some of which only the number is kept. */
export interface Bar extends Period {
  cause: string;
  rebalances: number;
  whole?: api.LaneRebalance;
}

export function barsOf(lane: api.Lane, now: string): Bar[] {
  const period = (of: { from: string; until: string | null }) => ({ from: Date.parse(of.from), to: Date.parse(of.until ?? now) });
  return [
    ...lane.counts.map((c) => ({ ...period(c), cause: c.cause, rebalances: c.rebalances })),
    ...lane.rebalances.map((r) => ({ ...period(r), cause: r.cause, rebalances: 1, whole: r })),
  ].sort((a, b) => a.from - b.from);
}

/** How many rebalances each cause has, the most frequent first. */
export function byCause(bars: Bar[]): [string, number][] {
  const sums = new Map<string, number>();
  for (const bar of bars) sums.set(bar.cause, (sums.get(bar.cause) ?? 0) + bar.rebalances);
  return [...sums].sort((a, b) => b[1] - a[1]);
}

/** A change of the metadata, with what it set off. */
export interface Change extends Period, api.TimelineChange {
  setOff: { group: string; lane: number; rebalance: api.LaneRebalance }[];
}

export function changesOf(t: api.Timeline): Change[] {
  const key = (c: api.ChangeID) => `${c.offset} ${c.timestamp}`;
  const all = new Map<string, Change>(
    t.changes.map((c) => [key(c), { ...c, from: Date.parse(c.timestamp), to: Date.parse(c.timestamp), setOff: [] }]),
  );
  t.lanes.forEach(({ group, rebalances }, lane) => {
    for (const rebalance of rebalances) {
      for (const id of rebalance.setOffBy ?? []) all.get(key(id))?.setOff.push({ group, lane, rebalance });
    }
  });
  return [...all.values()];
}

export const mostFirst = (changes: Change[]) => changes.toSorted((a, b) => b.setOff.length - a.setOff.length);
