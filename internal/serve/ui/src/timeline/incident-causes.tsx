// The changes that caused incidents, each with a label and a link.
import { Lines, severityTone } from "../parts";
import { isPhone } from "../preferences";
import { subjectName } from "../subject";
import { incidentHref, problemOf } from "../views/incidents";
import { clock } from "../words";
import { choosing, type Scale } from "./lanes";
import { type Change, type Mark, marksOf } from "./marks";
import { pointable, summaryOf } from "./tip";

export const causesIn = (changes: Change[], { period, width }: Scale) =>
  marksOf(
    changes.filter((c) => c.caused.length),
    period,
    width,
  );

export function CauseLane({ marks, period, width }: Scale & { marks: Mark<Change>[] }) {
  const isCertain = marks.every((m) => m.items.every((c) => c.caused.every(({ incident }) => incident.finding.confidence === "certain")));
  const xs = marks.map((m) => ((m.from - period.from) / (period.to - period.from)) * width);
  return (
    <div class="lane thin">
      <div class="label">
        <strong>{isCertain ? "Cause" : "Likely cause"}</strong>
      </div>
      <div class="track">
        {marks.map((m, n) => {
          // A label may extend halfway to its neighbors.
          const [before, x = 0, after] = [xs[n - 1], xs[n], xs[n + 1]];
          const room = { left: before === undefined ? x : (x - before) / 2, right: after === undefined ? width - x : (after - x) / 2 };
          return <Cause key={m.from} mark={m} x={x} width={width} room={room} />;
        })}
      </div>
    </div>
  );
}

function Cause({ mark, x, width, room }: { mark: Mark<Change>; x: number; width: number; room: { left: number; right: number } }) {
  const incidents = mark.items.flatMap((c) => c.caused.map(({ incident }) => incident));
  const [first] = incidents;
  const text = mark.items.map(summaryOf).join("; ");
  const isFlipped = room.right < 7 * text.length && room.left > room.right; // a character is about 7 pixels wide
  const place = isFlipped
    ? { right: `${width - x - 1}px`, maxWidth: `${room.left}px` }
    : { left: `${x - 1}px`, maxWidth: `${room.right}px` };
  const lines = [`${clock(mark.from)} ${text}`, ...incidents.slice(0, 5).map((i) => `→ ${subjectName(i)}: ${problemOf(i)}`)];
  return (
    <a
      class={`cause-label ${incidents.some((i) => i.ongoing) ? severityTone(first?.severity) : "plain"}${isFlipped ? " flipped" : ""}`}
      href={first && incidents.length === 1 ? incidentHref(first) : choosing(mark)}
      style={isPhone.value ? undefined : place}
      {...pointable(() => <Lines of={lines} />, mark.items)}
    >
      {isPhone.value && `${clock(mark.from)} `}
      {text}
    </a>
  );
}
