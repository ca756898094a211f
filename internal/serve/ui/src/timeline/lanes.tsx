import { useMemo } from "preact/hooks";
import { here, href } from "../address";
import type * as api from "../api";
import { GroupLink, Lines, severityTone } from "../parts";
import { isPhone } from "../preferences";
import { problemOf } from "../views/incidents";
import { clock, count, minute, named, shown, spaced, span } from "../words";
import { hueOf } from "./causes";
import { type Bar, barsOf, byCause, type Change, type GroupLane, hasEffect, type Mark, marksOf, mostFirst } from "./marks";
import { inAddress, type Period, shortest, zoomed } from "./period";
import { Bands, spanOfIncident } from "./spans";
import { effectOf, pointable, Sentence, summaryOf } from "./tip";

/** The height of a lane's track in pixels. It must match the style sheet, as must the height of a label above it. */
const trackHeight = 40;

export const laneHeight = () => (isPhone.value ? trackHeight + 20 : trackHeight);

/** Returns the y coordinate of the middle of a lane's track. */
export const middleOf = (lane: number) => (lane + 1) * laneHeight() - trackHeight / 2;

export interface Scale {
  period: Period;
  width: number;
}

const brief = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 0 });

export function Lane(p: Scale & { lane: GroupLane; index: number; of: number; timeline: api.Timeline; lit?: Set<string> }) {
  const { group, total, unreadMs, events, incidents } = p.lane;
  const [worst] = incidents;
  const bars = useMemo(() => barsOf(p.lane, p.timeline), [p.lane, p.timeline]);
  return (
    <li class="lane" style={{ top: `${p.index * laneHeight()}px` }} aria-posinset={p.index + 1} aria-setsize={p.of}>
      <div class="label">
        <LaneName group={group} />
        {worst ? (
          <small class={worst.ongoing ? `toned ${severityTone(worst.severity)}` : undefined}>
            {worst.ongoing ? "" : "was "}
            <span class="wide">{shown(worst.severity)}: </span>
            {problemOf(worst)}
          </small>
        ) : (
          <small>
            {[total && count(total, "rebalance"), unreadMs && `paused ${span(unreadMs)}`, !total && count(events.length, "offset event")]
              .filter(Boolean)
              .join(", ")}
          </small>
        )}
      </div>
      <div class="track">
        <Bands {...p} spans={incidents.map((i) => spanOfIncident(i, p.timeline.now))} />
        {marksOf(bars, p.period, p.width).map((m) =>
          m.items.every((bar) => bar.event) ? (
            <OffsetEvents key={m.from} mark={m} group={group} />
          ) : (
            <Rebalances key={m.from} mark={m} group={group} period={p.period} lit={p.lit} />
          ),
        )}
      </div>
    </li>
  );
}

const [longName, keptEnd] = [28, 10];

/** A long name is cut in the middle, because such names often differ only at their end. */
function LaneName({ group }: { group: string }) {
  const characters = [...named(group)];
  if (characters.length < longName) return <GroupLink id={group} />;
  return (
    <a class="long" href={href("group", { id: group })} title={named(group)}>
      <span>{characters.slice(0, -keptEnd).join("")}</span>
      <span>{characters.slice(-keptEnd).join("")}</span>
    </a>
  );
}

const eventLines = (mark: Mark<Bar>) => mark.items.flatMap(({ event }) => (event ? `${clock(event.at)} ${shown(event.summary)}` : []));

function OffsetEvents({ mark, group }: { mark: Mark<Bar>; group: string }) {
  const lines = eventLines(mark);
  return (
    <a
      class="mark"
      href={href("group", { id: group, ...inAddress({ from: mark.from - 5 * minute, to: mark.to + 5 * minute }) })}
      style={{ left: `${mark.left}px` }}
      aria-label={lines.join("; ")}
      {...pointable(() => <Lines of={lines} />)}
    >
      <i class="jump" />
    </a>
  );
}

/** A mark with at least one rebalance. Offset events that are too close for a mark of their own add a badge to it. */
function Rebalances({ mark, group, period, lit }: { mark: Mark<Bar>; group: string; period: Period; lit?: Set<string> }) {
  const [bars, events] = [mark.items.filter((bar) => !bar.event), eventLines(mark)];
  const [from, to] = [bars[0]?.from ?? mark.from, bars.reduce((last, bar) => Math.max(last, bar.to), 0)];
  const causes = byCause(bars);
  const total = causes.reduce((sum, [, n]) => sum + n, 0);
  const one = total === 1 ? bars[0]?.whole : undefined;
  const open = mark.items.some((bar) => bar.whole?.until === null);
  const lasted = to > from ? `, ${open ? "in progress for" : "took"} ${span(to - from)}` : "";
  const what = one ? spaced(one.cause) + lasted : causes.map(([cause, n]) => `${n} × ${spaced(cause)}`).join(", ");
  const label = `${named(group)} at ${clock(from)}: ${what}`;
  const more = mark.items.some((bar) => bar.whole) ? "Click to see the individual rebalances." : "Only the count is retained.";
  const faded = lit && !mark.items.some((bar) => bar.whole && lit.has(bar.whole.id));
  return (
    <a
      class="mark"
      href={targetOf(bars, mark, group, period)}
      style={{ left: `${mark.left}px` }}
      aria-label={[label, ...events].join("; ")}
      {...pointable(() => (
        <>
          {one ? <Sentence group={group} id={one.id} meanwhile={label} /> : <Lines of={[label, more]} />}
          <Lines of={events} />
        </>
      ))}
    >
      <span
        class={`bar ${hueOf(causes[0]?.[0] ?? "")}${open ? " open" : ""}${faded ? " faded" : ""}`}
        style={{ width: `${mark.width}px` }}
        data-count={one ? undefined : brief.format(total)}
      />
      {events.length > 0 && <i class="jump" />}
    </a>
  );
}

/** Returns a mark's link. A mark with several rebalances zooms in, as long as zooming can separate them. */
function targetOf(bars: Bar[], { items, from }: Mark<Bar>, group: string, period: Period): string {
  const last = bars.at(-1) ?? items[0];
  if (last.whole && (bars.length === 1 || period.to - period.from < 2 * shortest)) return href("rebalance", { group, id: last.whole.id });
  return here(inAddress(zoomed({ from, to: last.whole ? last.from : last.to }, 3)));
}

export function ChangeLane({ marks, chosen }: { marks: Mark<Change>[]; chosen: Change[] }) {
  return (
    <div class="lane">
      <div class="label">
        <strong>Metadata</strong>
        <small>brokers, racks, topics</small>
      </div>
      <div class="track">
        {marks.map((m) => (
          <Changes key={m.from} mark={m} chosen={chosen.some((c) => m.from <= c.from && c.to <= m.to)} />
        ))}
      </div>
    </div>
  );
}

/** Returns the URL that selects the changes in a period. */
export const choosing = ({ from, to }: Period) => here({ changes: `${from}-${to}` });

function Changes({ mark, chosen }: { mark: Mark<Change>; chosen: boolean }) {
  const { items } = mark;
  const line = (c: Change) => [`${clock(c.from)} ${summaryOf(c)}`, effectOf(c)].filter(Boolean).join(": ");
  const [main = items[0]] = mostFirst(items);
  const rest = (listed: number) => (items.length > listed ? [`and ${count(items.length - listed, "other change")}`] : []);
  return (
    <a
      class="mark"
      href={chosen ? here({ changes: undefined }) : choosing(mark)}
      style={{ left: `${mark.left}px` }}
      aria-label={[`${clock(main.from)} ${summaryOf(main)}`, ...rest(1)].join(" ")}
      aria-current={chosen}
      {...pointable(() => <Lines of={[...mostFirst(items).slice(0, 3).map(line), ...rest(3)]} />, items)}
    >
      <span class={hasEffect(main) ? "flag strong" : "flag"} data-count={items.length > 1 ? brief.format(items.length) : undefined} />
    </a>
  );
}
