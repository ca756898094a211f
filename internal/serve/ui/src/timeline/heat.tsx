// A group's partitions as a heat map of their time lag. It shares the timeline's period and label column.
import { useMemo } from "preact/hooks";
import { amend, param } from "../address";
import type * as api from "../api";
import { callers, count, named, number, span } from "../words";
import { Crosshair, tracking } from "./crosshair";
import type { Period } from "./period";
import { gapsOf } from "./samples";

interface Row {
  name: string;
  levels: string;
  /** The sum of the levels, which orders the rows and the blocks. */
  weight: number;
}

interface Block {
  name: string;
  rows: Row[];
  lagging: number;
  weight: number;
}

/** Up to maxRows partitions get a named row each. Beyond that, a block shows a sample. */
const [maxRows, sampleRows, maxBlocks] = [24, 12, 16];

const groupings = ["owner", "leader"] as const;

function blocksOf(g: api.Group, detail: api.LagDetail, by: string): Block[] {
  const [call, levels] = [callers(g.members), new Map(detail.partitions.map((p) => [`${p.partition} ${p.topic}`, p.levels]))];
  const hasOwner = (p: api.PartitionLag) => g.type !== "share" && p.members[0];
  const keyOf = (p: api.PartitionLag) =>
    by === "leader" ? (p.leader === undefined ? "no leader" : `broker ${p.leader}`) : hasOwner(p) ? call(p.members[0] ?? "") : "no owner";
  const partitions = g.lag?.partitions?.filter((p) => p.note !== "unsubscribed") ?? [];
  return [...Map.groupBy(partitions, keyOf)]
    .map(([name, all]) => {
      const rows = all.map((p) => {
        const own = levels.get(`${p.partition} ${p.topic}`) ?? "";
        return { name: `${named(p.topic)}-${p.partition}`, levels: own, weight: [...own].reduce((sum, c) => sum + (Number(c) || 0), 0) };
      });
      const weight = rows.reduce((sum, row) => sum + row.weight, 0) / rows.length;
      return { name, rows, weight, lagging: rows.filter((row) => row.weight).length };
    })
    .sort((a, b) => b.weight - a.weight || a.name.localeCompare(b.name, "en", { numeric: true }));
}

/** Picks rows evenly, from the worst on, so that the sample has the block's share of lagging partitions and never misses the only one. */
function sampleOf(rows: Row[]): Row[] {
  const sorted = rows.toSorted((a, b) => b.weight - a.weight);
  return rows.length <= sampleRows
    ? sorted
    : Array.from({ length: sampleRows }, (_, i) => sorted[Math.floor((i * rows.length) / sampleRows)] as Row);
}

/** Returns how cleanly the blocks separate the lagging partitions from the others: 1 if no block has both. */
const purity = (blocks: Block[]) =>
  blocks.reduce((sum, b) => sum + (b.lagging * b.lagging) / b.rows.length, 0) /
  Math.max(
    blocks.reduce((sum, b) => sum + b.lagging, 0),
    1,
  );

/** Returns the parts of a period in which no partition was measured. */
function unmeasured({ from, stepMs, measured }: api.LagDetail, period: Period, now: number): Period[] {
  const steps = measured.flatMap((is, i) => (is ? { from: Date.parse(from) + i * stepMs, to: Date.parse(from) + (i + 1) * stepMs } : []));
  return [...gapsOf(steps, period), { from: now, to: Math.max(now, period.to) }];
}

export function Heat({ group: g, detail, period, now }: { group: api.Group; detail: api.LagDetail; period: Period; now: number }) {
  const all = useMemo(() => ({ owner: blocksOf(g, detail, "owner"), leader: blocksOf(g, detail, "leader") }), [g, detail]);
  const best = purity(all.leader) > purity(all.owner) ? "leader" : "owner";
  const by = g.type === "share" ? "leader" : (groupings.find((name) => name === param("by")) ?? best);
  const blocks = all[by];
  if (!blocks.length) return null;
  if (!detail.partitions.length && detail.measured.includes(true))
    return (
      <p class="card">
        All partitions stayed below {span(detail.limitsMs[0] ?? 0)} of time lag (
        {span(detail.measured.filter(Boolean).length * detail.stepMs)} measured).
      </p>
    );
  const isNamed = blocks.reduce((sum, b) => sum + b.rows.length, 0) <= maxRows;
  const [first, rest] = [blocks.slice(0, isNamed ? maxRows : maxBlocks), blocks.slice(isNamed ? maxRows : maxBlocks)];
  const gaps = unmeasured(detail, period, now);
  const strip = (label: string, rows: Row[]) => <Strip label={label} rows={rows} detail={detail} period={period} gaps={gaps} />;
  const share = (b: Pick<Block, "lagging" | "rows">) => `${number(b.lagging)} of ${number(b.rows.length)} lagged`;
  const others = { rows: rest.flatMap((b) => b.rows), lagging: rest.reduce((sum, b) => sum + b.lagging, 0) };
  return (
    <section class="card heat" aria-labelledby="heat">
      <div class="controls">
        <h2 id="heat">Time lag by partition</h2>
        <fieldset class="buttons" aria-label="Group by">
          {groupings.map((name) => (
            <button key={name} type="button" aria-pressed={by === name} disabled={g.type === "share"} onClick={() => amend({ by: name })}>
              By current {name}
            </button>
          ))}
        </fieldset>
        <p class="legend">
          {[0, ...detail.limitsMs].map((limit, level) => (
            <span key={limit}>
              <i class={`level${level}`} /> {level ? span(limit) : `< ${span(detail.limitsMs[0] ?? 0)}`}
            </span>
          ))}
          <span>
            <i class="unmeasured" /> not measured
          </span>
        </p>
      </div>
      <div class="tracked" {...tracking(period, "svg")}>
        <ol>
          {first.map((b) =>
            isNamed ? (
              <li key={b.name}>
                <h3>{b.name}</h3>
                {b.rows.map((row) => (
                  <div key={row.name} class="strip">
                    <span class="dim">{row.name}</span>
                    {strip(row.name, [row])}
                  </div>
                ))}
              </li>
            ) : (
              <li key={b.name} class="strip sampled">
                <span>
                  {b.name} <small>{b.lagging === 1 ? `only ${sampleOf(b.rows)[0]?.name} lagged` : share(b)}</small>
                </span>
                {strip(b.name, sampleOf(b.rows))}
              </li>
            ),
          )}
          {rest.length > 0 && (
            <li class="strip sampled">
              <span>
                {count(rest.length, `other ${by}`)} <small>{share(others)}</small>
              </span>
              {strip("The others", sampleOf(others.rows))}
            </li>
          )}
        </ol>
        <Crosshair period={period} />
      </div>
    </section>
  );
}

/** Draws one path per level, so the number of elements does not depend on the number of partitions or steps. */
function Strip({
  label,
  rows,
  detail,
  period,
  gaps,
}: {
  label: string;
  rows: Row[];
  detail: api.LagDetail;
  period: Period;
  gaps: Period[];
}) {
  const [start, width] = [Date.parse(detail.from), 1000];
  const x = (at: number) => Math.min(Math.max((at - period.from) / (period.to - period.from), 0), 1) * width;
  const box = (from: number, to: number, top: number, height: number) => `M${x(from)},${top}H${x(to)}v${height}H${x(from)}Z`;
  const paths = new Map<string, string>();
  let peak = 0;
  rows.forEach(({ levels }, row) => {
    for (const { 0: run, 1: level = "", index } of levels.matchAll(/([^0])\1*/g)) {
      const [from, to] = [start + index * detail.stepMs, start + (index + run.length) * detail.stepMs];
      paths.set(level, (paths.get(level) ?? "") + box(from, to, row, 1));
      if (to > period.from && from < period.to) peak = Math.max(peak, Number(level) || 0);
    }
  });
  const hasGaps = paths.has("?");
  const limit = span(detail.limitsMs[Math.max(peak - 1, 0)] ?? 0);
  return (
    <svg
      viewBox={`0 0 ${width} ${rows.length}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={`${label}: ${peak ? `the time lag reached ${limit}` : `no time lag of ${limit} was measured`}${hasGaps ? ", and it was not always known" : ""}`}
    >
      {[...paths].map(([level, d]) => (
        <path key={level} class={level === "?" ? "unmeasured" : `level${level}`} d={d} />
      ))}
      <path class="unmeasured" d={gaps.map((gap) => box(gap.from, gap.to, 0, rows.length)).join("")} />
    </svg>
  );
}
