// Converts a group's lag history into the steps and gaps that the lag chart draws.
import type * as api from "../api";
import { day, hour, minute, second } from "../words";
import type { Period } from "./period";

/** The peak lag during a period. */
export interface Step extends Period {
  messages: number;
  ageMs: number;
}

/** Returns the typical time between two samples. The last interval is still in progress, so it does not count. */
export function resolutionOf(history: api.LagSample[]): number {
  const times = history.slice(0, -1).map((s) => Date.parse(s.at));
  const lengths = times.slice(1).map((at, i) => at - (times[i] ?? at));
  return lengths.sort((a, b) => a - b)[(lengths.length - 1) >> 1] ?? 5 * second;
}

/** Returns a step for each known sample. A step is never stretched across a period that has no samples. */
export function stepsOf(history: api.LagSample[]): Step[] {
  const resolution = resolutionOf(history);
  return history.flatMap(({ at, messages, ageMs }, i) => {
    const [previous, to] = [Date.parse(history[i - 1]?.at ?? ""), Date.parse(at)];
    const from = to - previous <= 2 * resolution ? previous : to - resolution;
    return messages === null || ageMs === null || from === to ? [] : { from, to, messages, ageMs };
  });
}

/** Returns the parts of a period that no step covers. */
export function gapsOf(steps: Step[], period: Period): Period[] {
  return [...steps, undefined]
    .map((next, i) => ({ from: Math.max(steps[i - 1]?.to ?? 0, period.from), to: Math.min(next?.from ?? Infinity, period.to) }))
    .filter((gap) => gap.from < gap.to);
}

/** Rounds up to a number whose half is also round. */
export function roundCount(n: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(n, 1)));
  return [2, 3, 4, 6, 8, 10].map((digit) => digit * power).find((round) => round >= n && round % 2 === 0) ?? n;
}

/** Rounds a duration up to a round number of seconds, minutes, hours or days. */
export function roundDuration(ms: number): number {
  const unit = [day, hour, minute].find((u) => ms > u) ?? second;
  return roundCount(ms / unit) * unit;
}
