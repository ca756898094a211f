// Converts events into marks. Events that are too close to point at are merged into one mark with a count, so the
// cost of a frame depends on the screen size rather than the cluster size.
import type * as api from "../api";
import { second } from "../words";
import type { Period } from "./period";

export interface Mark<T> extends Period {
  left: number;
  width: number;
  items: [T, ...T[]];
}

/** The minimum distance between the starts of two marks, in pixels. */
const spacing = 28;

/** Returns the marks for items, which must be sorted by start time. */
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

/** A single rebalance, several for which only a count is retained, or an offset event. */
export interface Bar extends Period {
  cause: string;
  rebalances: number;
  whole?: api.LaneRebalance;
  event?: api.OffsetEvent;
}

/** A group's rebalances, offset events and incidents. */
export interface GroupLane extends api.Lane {
  events: api.OffsetEvent[];
  /** The worst is first. */
  incidents: api.Incident[];
}

/** Returns the groups with an ongoing incident, then the groups with an earlier one, and then the rest in the server's order. */
export function lanesOf(t: api.Timeline): GroupLane[] {
  const lanes = new Map<string, GroupLane>(t.lanes.map((l) => [l.group, { ...l, events: [], incidents: [] }]));
  const laneOf = (group: string) => {
    const lane = lanes.get(group) ?? { group, total: 0, unreadMs: 0, rebalances: [], counts: [], events: [], incidents: [] };
    lanes.set(group, lane);
    return lane;
  };
  const rank = (i?: api.Incident) => (i ? (i.ongoing ? 0 : 2) + (i.severity === "critical" ? 0 : 1) : 4);
  const waiting = (lane: GroupLane) => lane.incidents[0]?.impact.waitingMessages ?? 0;
  for (const event of t.offsetEvents ?? []) laneOf(event.group).events.push(event);
  for (const i of t.incidents?.toSorted((a, b) => rank(a) - rank(b)) ?? []) laneOf(i.group).incidents.push(i);
  return [...lanes.values()].sort((a, b) => rank(a.incidents[0]) - rank(b.incidents[0]) || waiting(b) - waiting(a));
}

export function barsOf(lane: GroupLane, { since, now }: Pick<api.Timeline, "since" | "now">): Bar[] {
  const period = (of: { from: string; until: string | null }) => ({ from: Date.parse(of.from), to: Date.parse(of.until ?? now) });
  return [
    ...lane.counts.map((c) => ({ ...period(c), cause: c.cause, rebalances: c.rebalances })),
    ...lane.rebalances.map((r) => ({ ...period(r), cause: r.cause, rebalances: 1, whole: r })),
    ...lane.events.map((event) => {
      const at = Math.max(Date.parse(event.at), Date.parse(since)); // it may have begun before the period
      return { from: at, to: at, cause: "", rebalances: 0, event };
    }),
  ].sort((a, b) => a.from - b.from);
}

/** Counts rebalances by cause, most frequent first. */
export function byCause(bars: Bar[]): [string, number][] {
  const sums = new Map<string, number>();
  for (const bar of bars) if (!bar.event) sums.set(bar.cause, (sums.get(bar.cause) ?? 0) + bar.rebalances);
  return [...sums].sort((a, b) => b[1] - a[1]);
}

/** A metadata change, the rebalances that it triggered, and the incidents that it caused. */
export interface Change extends Period, api.TimelineChange {
  setOff: { group: string; lane: number; rebalance: api.LaneRebalance }[];
  /** An incident of a broker or a topic has no lane. */
  caused: { incident: api.Incident; lane?: number }[];
}

/** An incident's start is estimated from commits, so it can precede its cause. */
const slack = 30 * second;

/** Returns the change that an incident's diagnosis names by its time. A change that only coincides with the incident is not its cause. */
function causeOf(i: api.Incident, byTime: Map<string, Change[]>, outages: api.BrokerOutage[] = []): Change | undefined {
  const isInTime = (at: string) => Date.parse(at) <= Date.parse(i.start) + slack;
  const changeAt = (at: string) => (byTime.get(at)?.length === 1 ? byTime.get(at)?.[0] : undefined);
  const { subject, kind } = i.explainedBy ?? {};
  if (kind === "brokerDown" && subject?.kind === "broker") {
    const outage = outages.findLast((o) => String(o.broker) === subject.name && isInTime(o.from));
    const overlaps = outage && (!outage.until || Date.parse(outage.until) >= Date.parse(i.start));
    return overlaps ? changeAt(outage.from) : undefined;
  }
  if (!i.cause || i.subject) return undefined; // a broker's diagnosis mentions its last change, whatever the cause
  const times = i.finding.parts?.flatMap((part) => (part.role === "why" ? (part.times ?? []) : [])) ?? [];
  return times.flatMap(({ at }) => (isInTime(at) && changeAt(at)) || [])[0];
}

export function changesOf(t: api.Timeline, ofSubject: api.Incident[] = []): Change[] {
  const key = (c: api.ChangeID) => `${c.offset} ${c.timestamp}`;
  const all = new Map<string, Change>(
    t.changes.map((c) => [key(c), { ...c, from: Date.parse(c.timestamp), to: Date.parse(c.timestamp), setOff: [], caused: [] }]),
  );
  const changes = [...all.values()];
  const byTime = Map.groupBy(changes, (c) => c.timestamp);
  const link = (incident: api.Incident, lane?: number) => causeOf(incident, byTime, t.outages)?.caused.push({ incident, lane });
  for (const incident of ofSubject) link(incident);
  lanesOf(t).forEach(({ group, rebalances, incidents }, lane) => {
    for (const incident of incidents) link(incident, lane);
    for (const rebalance of rebalances) {
      for (const id of rebalance.setOffBy ?? []) all.get(key(id))?.setOff.push({ group, lane, rebalance });
    }
  });
  return changes;
}

export const hasEffect = (c: Change) => c.setOff.length + c.caused.length > 0;

export const mostFirst = (changes: Change[]) =>
  changes.toSorted((a, b) => b.caused.length - a.caused.length || b.setOff.length - a.setOff.length);
