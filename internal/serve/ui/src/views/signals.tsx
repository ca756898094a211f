// The signals of a broker or a topic, each against its usual value and the other brokers.
import type * as api from "../api";
import { Badge, Card } from "../parts";
import type { Period } from "../timeline/period";
import { type Plot, pathOf, type Series } from "../timeline/plot";
import { roundCount } from "../timeline/samples";
import { clock, count, minute, number, rate, second, shown, size, span } from "../words";

const formats = new Map<string, (value: number) => string>([
  ["seconds", (value) => (value > 0 && value < 0.001 ? "under 1 ms" : span(Math.floor(value * second)))],
  ["ratio", (value) => `${Math.round(100 * value)}%`],
  ["perSecond", (value) => `${rate(value)}/s`],
  ["bytes", size],
  ["bytesPerSecond", (value) => `${size(value)}/s`],
]);

const formatOf = (s: api.Signal) => formats.get(s.unit) ?? ((value: number) => number(Math.round(value)));

export const describeValue = (s: api.Signal) => formatOf(s)(s.value);

const standsOut = (s: api.Signal) => s.abnormalSince !== null || s.aboveOthers;

const titleOf = (s: api.Signal) => shown(s.title.charAt(0).toUpperCase() + s.title.slice(1));

/** The series are in the order in which they are drawn. */
function seriesOf(s: api.Signal): Series[] {
  const during = (start: string) => ({ from: Date.parse(start), to: Date.parse(start) + minute });
  const own = s.history.map((m) => ({ ...during(m.start), value: m.mean }));
  const others = s.othersHistory?.map((m) => ({ ...during(m.start), low: m.low, value: m.high })) ?? [];
  const usual = s.usual === null ? [] : [{ from: own[0]?.from ?? 0, to: own.at(-1)?.to ?? 0, value: s.usual }];
  return [
    { kind: "others", name: "other brokers", steps: others },
    { kind: "reference", name: "usual", steps: usual },
    { kind: "value", name: "mean", steps: own },
  ];
}

/** Returns a plot for each signal that stands out, for the time axis that also has the changes. */
export const plotsOfSignals = (all: api.Signal[] = []): Plot[] =>
  all.filter(standsOut).map((s) => {
    const scale = s.unit === "seconds" || s.unit === "ratio" ? 1000 : 1; // their values are often below 1
    return {
      name: titleOf(s),
      what: "per minute",
      series: seriesOf(s),
      format: formatOf(s),
      round: (peak) => roundCount(peak * scale) / scale,
      overdueMs: minute,
    };
  });

/** Shows all signals side by side, and first those in which the broker differs from the others. */
export function Signals({ of = [], empty }: { of?: api.Signal[]; empty: string }) {
  const starts = of.flatMap((s) => s.history.map((m) => Date.parse(m.start)));
  const period = { from: Math.min(...starts), to: Math.max(...starts) + minute };
  return (
    <Card title="Signals">
      {of.length ? (
        <>
          <ul class="signals">
            {of
              .toSorted((a, b) => Number(b.aboveOthers) - Number(a.aboveOthers) || Number(standsOut(b)) - Number(standsOut(a)))
              .map((s) => (
                <Tile key={s.kind} signal={s} period={period} />
              ))}
          </ul>
          <p class="legend">
            <span>
              <i class="key value" /> mean per minute, in the last {count((period.to - period.from) / minute, "minute")}
            </span>
            <span>
              <i class="key reference" /> usual
            </span>
            {of.some((s) => s.othersHistory) && (
              <span>
                <i class="key others" /> range of the other brokers
              </span>
            )}
          </p>
        </>
      ) : (
        <p class="dim">{empty}</p>
      )}
    </Card>
  );
}

function Tile({ signal: s, period }: { signal: api.Signal; period: Period }) {
  const format = formatOf(s);
  const comparisons = [
    s.usual === null ? "usual value not known yet" : `usually ${format(s.usual)}`,
    s.others !== null && `other brokers ${format(s.others)}`,
    s.limit && `limit ${format(s.limit)}`,
  ];
  return (
    <li class={standsOut(s) ? "warn stands-out" : undefined}>
      <h3>{titleOf(s)}</h3>
      <p>
        <strong>{format(s.value)}</strong>{" "}
        {standsOut(s) && <Badge tone="warn">{s.abnormalSince ? `high since ${clock(s.abnormalSince)}` : "above the others"}</Badge>}
      </p>
      <Trend series={seriesOf(s)} period={period} floor={s.floor} />
      <small>{comparisons.filter(Boolean).join(" · ")}</small>
      {s.source && standsOut(s) && <small>{s.sourceValue ? `${format(s.sourceValue)} from ${shown(s.source)}` : shown(s.source)}</small>}
    </li>
  );
}

/** The axis reaches at least the floor, so that harmless noise does not look like a spike. */
function Trend({ series, period, floor }: { series: Series[]; period: Period; floor: number }) {
  const most = Math.max(floor, ...series.flatMap((s) => s.steps.map((step) => step.value)));
  const scales = {
    x: (at: number) => (100 * (at - period.from)) / (period.to - period.from),
    y: (value: number) => 97 - (94 * value) / most,
  };
  return (
    <svg class="series" viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      {series.map((s) => (
        <path key={s.kind} class={s.kind} d={pathOf(s, scales)} />
      ))}
    </svg>
  );
}
