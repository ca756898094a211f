// Converts a group's lag history into the steps and gaps that the lag chart draws.
import type * as api from "../api";
import { day, hour, minute, second } from "../words";
import type { Period } from "./period";

/** The peak lag during a period. */
export interface Step extends Period {
  messages: number;
  ageMs: number;
}

export const stepsOf = (spans: api.LagSpan[]): Step[] => spans.map((s) => ({ ...s, from: Date.parse(s.from), to: Date.parse(s.until) }));

/** Returns the rates in steps of at least 30 s where they are adjacent, because commits arrive in bursts. */
export function ratesOf(spans: api.RateSpan[]): (Period & { produced: number; consumed: number })[] {
  const steps: ReturnType<typeof ratesOf> = [];
  for (const s of spans) {
    const [from, to, last] = [Date.parse(s.from), Date.parse(s.until), steps.at(-1)];
    if (last?.to === from && (last.to - last.from < 30 * second || (s === spans.at(-1) && to - from < 30 * second))) {
      const mix = (a: number, b: number) => (a * (from - last.from) + b * (to - from)) / (to - last.from);
      Object.assign(last, { to, produced: mix(last.produced, s.produced), consumed: mix(last.consumed, s.consumed) });
    } else steps.push({ from, to, produced: s.produced, consumed: s.consumed });
  }
  return steps;
}

/** Returns the parts of a period that no step covers. */
export function gapsOf(steps: Period[], period: Period): Period[] {
  return [...steps, undefined]
    .map((next, i) => ({ from: Math.max(steps[i - 1]?.to ?? 0, period.from), to: Math.min(next?.from ?? Infinity, period.to) }))
    .filter((gap) => gap.from < gap.to);
}

/** Rounds up to a round number, whose half is round too. */
export function roundCount(n: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(n, 1)));
  return [1, 1.2, 1.6, 2, 3, 4, 6, 8, 10].map((digit) => Math.ceil(digit * power)).find((round) => round >= n) ?? n;
}

/** Rounds a duration up to a round number of seconds, minutes, hours or days. */
export function roundDuration(ms: number): number {
  const unit = [day, hour, minute].find((u) => ms > u) ?? second;
  return roundCount(ms / unit) * unit;
}
