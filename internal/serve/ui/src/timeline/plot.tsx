// Values over time. Plots are lanes of the timeline, so they share its axis, gestures, marks and crosshair.
import type * as api from "../api";
import { severityTone } from "../parts";
import { hueOf } from "./causes";
import { cursor, cursorIn } from "./crosshair";
import type { Scale } from "./lanes";
import type { Bar } from "./marks";
import type { Period } from "./period";
import { gapsOf } from "./samples";

export interface Point extends Period {
  value: number;
  /** The lower end of a range, of which value is the upper end. */
  low?: number;
}

export interface Series {
  /** A reference and the others are not measurements of the subject, so they do not fill a gap. */
  kind: "value" | "produced" | "range" | "reference" | "others";
  name?: string;
  steps: Point[];
}

export interface Plot {
  name: string;
  what: string;
  series: Series[];
  format: (value: number) => string;
  /** Returns the top of the axis for a peak. */
  round: (peak: number) => number;
  /** The time after the last step becomes a gap only once the next step is this many milliseconds late. */
  overdueMs: number;
}

/** The y coordinates of a plot's maximum and of zero, in pixels. They must fit the height in the style sheet. */
const [top, bottom] = [20, 92];

const maxLabels = 4;

interface Props extends Scale {
  bars: Bar[];
  incidents: api.Incident[];
  now: number;
  /** The positions of the time axis's ticks, in pixels. */
  ticks: number[];
}

export function PlotLane({ plot, isFirst, bars, incidents, now, ticks, period, width }: Props & { plot: Plot; isFirst: boolean }) {
  const { name, what, format } = plot;
  const x = (at: number) => Math.min(Math.max((at - period.from) / (period.to - period.from), 0), 1) * width;
  const isInside = (at: number) => period.from <= at && at <= period.to;
  const series = plot.series.map((s) => ({ ...s, steps: s.steps.filter((step) => step.to > period.from && step.from < period.to) }));
  const measured = series.flatMap((s) => (s.kind === "reference" || s.kind === "others" ? [] : s.steps)).sort((a, b) => a.from - b.from);
  const peakOf = (steps: Point[]) => Math.max(0, ...steps.map((s) => s.value));
  const most = plot.round(peakOf(series.flatMap((s) => s.steps)));
  const y = (value: number) => bottom - (value / most) * (bottom - top);
  const levels = Number.isInteger(most / 2) ? [0, most / 2, most] : [0, most];
  const last = measured.at(-1)?.to ?? 0;
  const gaps = gapsOf(measured, { from: period.from, to: Math.min(period.to, now - last > plot.overdueMs ? now : last) });
  const events = bars.filter((b) => b.event && isInside(b.from));
  // At most one line is drawn per 8 pixels, so that a rebalance storm does not hide the plot.
  const rebalances = [...new Map(bars.filter((b) => !b.event && isInside(b.from)).map((b) => [Math.floor(x(b.from) / 8), b])).values()];
  const marks = marksOfIncidents(incidents).filter((m) => isInside(m.at));
  const summary = measured.length ? `peak ${format(peakOf(measured))}` : "not known";
  return (
    <div class="lane plot">
      <div class="label">
        <strong>{name}</strong>
        <small>{what}</small>
        {series.map((s) =>
          s.name ? (
            s.steps.length > 0 && (
              <small key={s.kind}>
                <i class={`key ${s.kind}`} /> {s.name}
              </small>
            )
          ) : (
            <small key={s.kind}>{summary}</small>
          ),
        )}
      </div>
      <div class="track" role="img" aria-label={`${name} over time (${what}): ${summary}.`}>
        {gaps.map((g) => (
          <span key={g.from} class="gap" style={{ left: `${x(g.from)}px`, width: `${x(g.to) - x(g.from)}px` }} />
        ))}
        <svg class="series" aria-hidden="true">
          <path class="rule" d={[...levels.map((level) => `M0,${y(level)}H${width}`), ...ticks.map((t) => `M${t},0V${bottom}`)].join("")} />
          {series.length === 1 && <path class="area" d={pathOf({ kind: "range", steps: measured }, { x, y })} />}
          {rebalances.map((m) => (
            <path key={m.from} class={`rebalance ${hueOf(m.cause)}`} d={`M${x(m.from)},0V${bottom}`} />
          ))}
          <path class="event" d={events.map((e) => `M${x(e.from)},0V${bottom}m0,-5l5,5l-5,5l-5,-5Z`).join("")} />
          {series.map((s) => (
            <path key={s.kind} class={s.kind} d={pathOf(s, { x, y })} />
          ))}
          {marks.map((m) => (
            <g key={m.label + m.at} class={`milestone ${m.tone}`}>
              <path d={`M${x(m.at)},0V${bottom}`} />
              {isFirst && marks.length <= maxLabels && x(m.at) > 50 && (
                <text x={x(m.at) + (x(m.at) > width - 60 ? -4 : 4)} y={top - 6} text-anchor={x(m.at) > width - 60 ? "end" : "start"}>
                  {m.label}
                </text>
              )}
            </g>
          ))}
          {measured.length > 0 &&
            levels.map((level) => (
              <text key={level} x={5} y={y(level) - 4}>
                {format(level)}
              </text>
            ))}
        </svg>
        <Readout series={series} format={format} period={period} />
      </div>
    </div>
  );
}

/** Returns the SVG path of a series: boxes for ranges, and otherwise a line. */
export function pathOf({ kind, steps }: Series, { x, y }: Record<"x" | "y", (n: number) => number>): string {
  if (kind === "range" || kind === "others")
    return steps.map((s) => `M${x(s.from)},${y(s.low ?? 0)}V${y(s.value)}H${x(s.to)}V${y(s.low ?? 0)}Z`).join("");
  return steps.map((s, i) => `${steps[i - 1]?.to === s.from ? "V" : `M${x(s.from)},`}${y(s.value)}H${x(s.to)}`).join("");
}

/** Shows the values at the crosshair. */
function Readout({ series, format, period }: Pick<Plot, "series" | "format"> & { period: Period }) {
  const [part, at = 0] = [cursorIn(period), cursor.value];
  if (part === undefined) return null;
  const values = series.flatMap(({ name = "", steps }) => {
    const s = steps.find((step) => step.from <= at && at < step.to);
    return s ? `${name} ${s.low === undefined || s.low === s.value ? "" : `${format(s.low)} to `}${format(s.value)}`.trim() : [];
  });
  return (
    <div class="readout" style={part > 0.5 ? { right: `${100 * (1 - part)}%` } : { left: `${100 * part}%` }}>
      {values.join("\n") || "not measured"}
    </div>
  );
}

/** Returns the onsets, and the recoveries that were observed. */
const marksOfIncidents = (incidents: api.Incident[]) =>
  incidents.flatMap((i) => [
    { at: Date.parse(i.start), label: i.startIsBound ? "began by" : "onset", tone: severityTone(i.severity) },
    ...(i.end && i.outcome === "recovered" && !i.endIsBound ? [{ at: Date.parse(i.end), label: "recovered", tone: "good" }] : []),
  ]);
