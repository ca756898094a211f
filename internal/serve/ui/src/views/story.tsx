// An incident's events and its evidence, on one time axis.
import type { ComponentChildren } from "preact";
import type * as api from "../api";
import { Card } from "../parts";
import { clock, dated, prose, shown } from "../words";

interface Step {
  at: string;
  kind: string;
  text: string;
  last?: string;
  quotes?: string[];
}

const labels = new Map([
  ["incident", "Incident"],
  ["cluster", "Change"],
  ["change", "Change"],
  ["member", "Member"],
  ["members", "Member"],
  ["offsets", "Offset"],
  ["signal", "Signal"],
  ["log", "Log"],
]);

const sentence = (clause: string) =>
  `${clause.replace(/^(?:an?|the|brokers?|its?) /, (word) => word.charAt(0).toUpperCase() + word.slice(1))}.`;

/** A change or a rebalance can be in both lists. The story's wording wins, because it also has the events that rank low. */
function stepsOf(events: api.StoryEvent[], rows: api.EvidenceRow[]): Step[] {
  const isInStory = (r: api.EvidenceRow) =>
    !["signal", "log"].includes(r.kind) && events.some((e) => e.kind !== "incident" && e.at === r.at);
  const observed = rows.flatMap((r) =>
    r.at && !isInStory(r) ? [{ at: r.at, kind: r.kind, text: sentence(r.text), last: r.last, quotes: r.untrustedText }] : [],
  );
  return [...observed, ...events].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
}

export function Story(p: { events: api.StoryEvent[]; rows?: api.EvidenceRow[]; children: ComponentChildren }) {
  const steps = stepsOf(p.events, p.rows ?? []);
  const stamp = (at: string, previous = at) => (dated(at).slice(0, 10) === dated(previous).slice(0, 10) ? clock(at) : dated(at));
  return (
    <Card title="What happened">
      <ol class="story">
        {steps.map((s, n) => (
          <li key={n} class={s.kind}>
            <time dateTime={s.at}>{stamp(s.at, steps[n - 1]?.at)}</time>
            <span class="dim">{labels.get(s.kind) ?? "Group"}</span>
            <div>
              {s.kind === "incident" ? <strong>{prose(s.text)}</strong> : prose(s.text)}
              {s.last && clock(s.last) !== clock(s.at) && <span class="dim"> Last seen at {stamp(s.last, s.at)}.</span>}
              {s.quotes?.map((line) => (
                <blockquote key={line}>{shown(line)}</blockquote>
              ))}
            </div>
          </li>
        ))}
      </ol>
      <div class="actions">{p.children}</div>
    </Card>
  );
}
