// What the rebalances in the timeline's period add up to.
import { href } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Card, GroupLink, lacks } from "../parts";
import { ask } from "../server";
import { Table } from "../table";
import { choosing } from "../timeline/lanes";
import type { Change } from "../timeline/marks";
import { pointable, summaryOf } from "../timeline/tip";
import { clock, named, number, span } from "../words";

const few = 5;

export const Rebalances = ({ timeline, changes }: { timeline: api.Timeline; changes: Change[] }) => (
  <>
    <AboutTo />
    <div class="cards halves">
      <Card title="Changes that triggered the most rebalances">
        <Table
          label="Changes that triggered the most rebalances"
          rows={changes
            .filter((c) => c.setOff.length)
            .sort((a, b) => b.setOff.length - a.setOff.length)
            .slice(0, few)}
          empty={lacks(timeline) ? "None known." : "No metadata change triggered a rebalance in this period."}
          numeric={["Rebalances", "Groups"]}
          onPhone={["Change", "Groups"]}
          columns={{
            Time: (c) => clock(c.from),
            Change: (c) => (
              <a href={choosing(c)} {...pointable(() => null, [c])}>
                {summaryOf(c)}
              </a>
            ),
            Rebalances: (c) => number(c.setOff.length),
            Groups: (c) => number(new Set(c.setOff.map((s) => s.lane)).size),
          }}
        />
      </Card>
      <Slowest {...timeline} />
    </div>
  </>
);

/** A stale hash makes a group rebalance when its topics' metadata next changes, or when its coordinator moves. */
function AboutTo() {
  const verdict = "stale,pending";
  const { value } = useAnswer([], () => ask<api.Groups>("summaries", { verdict, limit: few }));
  return value?.groups.length ? (
    <p class="card others">
      <strong>Expected rebalances</strong>
      {value.groups.map((g) => (
        <span key={g.group}>
          <GroupLink id={g.group} /> <span class="dim">has a {g.verdict} hash</span>
        </span>
      ))}
      {value.next && <a href={href("groups", { verdict })}>View all</a>}
    </p>
  ) : null;
}

function Slowest(timeline: api.Timeline) {
  const all = timeline.lanes.flatMap(({ group, rebalances }) =>
    rebalances.map((r) => ({ group, r, took: Date.parse(r.until ?? timeline.now) - Date.parse(r.from) })),
  );
  const timed = all.filter(({ r, took }) => took > 0 || r.unreadMs > 0);
  timed.sort((a, b) => Math.max(b.took, b.r.unreadMs) - Math.max(a.took, a.r.unreadMs));
  return (
    <Card title="Slowest rebalances">
      <Table
        label="Slowest rebalances"
        rows={timed.slice(0, few)}
        empty={lacks(timeline) ? "None known." : "None took a measurable time in this period."}
        numeric={["Duration", "Paused"]}
        onPhone={["Group", "Duration", "Paused"]}
        columns={{
          Time: ({ r }) => clock(r.from),
          Group: ({ group, r }) => <a href={href("rebalance", { group, id: r.id })}>{named(group)}</a>,
          Duration: ({ r, took }) => (took > 0 ? `${r.until ? "" : "≥ "}${span(took)}` : "–"),
          Paused: ({ r }) => (r.unreadMs ? span(r.unreadMs) : "–"),
        }}
      />
    </Card>
  );
}
