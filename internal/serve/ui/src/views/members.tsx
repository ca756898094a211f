// The effect of a rebalance on each member: how long it took, and which partitions moved.
import { scaleLinear } from "d3-scale";
import type * as api from "../api";
import { Badge } from "../parts";
import { Table } from "../table";
import { type Assignment, callers, host, partitions, ranges, shown, spaced, span } from "../words";

/** Lists the partitions that are in one assignment but not in the other. */
function without(all: Assignment | null, others: Assignment | null): string {
  const known = new Map(Object.entries(others ?? {}));
  const rest = Object.entries(all ?? {}).map(([topic, numbers]) => [topic, numbers.filter((n) => !known.get(topic)?.includes(n))] as const);
  return partitions(Object.fromEntries(rest.filter(([, numbers]) => numbers.length)));
}

interface Row {
  name: string;
  detail: string;
  from: number;
  /** The end time, or null if the row did not end during this rebalance. */
  to: number | null;
  hue: string;
  did: string;
}

function memberRow(m: api.RebalanceMember, r: api.Rebalance, from: number, call: (id: string) => string): Row {
  const row = { name: call(m.memberId), detail: host(m.clientHost), from, to: m.reconciledAt ? Date.parse(m.reconciledAt) : null };
  if (!r.targetAt) return { ...row, hue: "grey", did: "no target assignment" };
  if (!m.after) return { ...row, to: from, hue: "grey", did: "left" };
  const [revoked, assigned] = [without(m.before, m.after), without(m.after, m.before)];
  const waited = m.waitedFor.map((w) => call(w.memberId)).join(", ");
  const [revoke, wait, assign] = m.reconciledAt ? ["revoked", "waited for", "assigned"] : ["to revoke", "waiting for", "to be assigned"];
  const did = [revoked && `${revoke} ${revoked}`, waited && `${wait} ${waited}`, assigned && `${assign} ${assigned}`].filter(Boolean);
  return { ...row, hue: waited || revoked ? "hue3" : "grey", did: did.join("; ") || "assignment unchanged" };
}

const pauseRow = (p: api.Pause): Row => ({
  name: "paused",
  detail: partitions(p.partitions),
  from: Date.parse(p.from),
  to: p.until ? Date.parse(p.until) : null,
  hue: "hue4",
  did: spaced(p.reason),
});

const endOf = (m: api.RebalanceMember) => (m.after ? (m.durationMs ?? Number.MAX_VALUE) : -1);

const PolledMembers = ({ rows }: { rows: Row[] }) => (
  <div class="gantt">
    <p class="dim">This rebalance was found by polling, so per-member timings are not available.</p>
    <Table
      label="Members"
      rows={rows}
      columns={{
        Member: (row) => (
          <>
            {row.name} <small>{row.detail}</small>
          </>
        ),
        Details: (row) => row.did,
      }}
    />
  </div>
);

export function Gantt({ r, now }: { r: api.Rebalance; now: string }) {
  // For a classic group, the log records only the end of the rebalance.
  const begin = r.completedAt && r.durationMs ? Date.parse(r.completedAt) - r.durationMs : Date.parse(r.startedAt);
  const call = callers(r.members);
  const members = r.members.toSorted((a, b) => endOf(b) - endOf(a));
  const rows = [...members.map((m) => memberRow(m, r, begin, call)), ...(r.pauses ?? []).map(pauseRow)];
  const end = Math.max(begin + 1, ...rows.map((row) => row.to ?? 0), r.completedAt || r.supersededBy ? 0 : Date.parse(now));
  const x = scaleLinear([Math.min(begin, ...rows.map((row) => row.from)), end], [0, 100]);
  const timed = (row: Row) => row.to !== row.from || r.type !== "classic";
  if (r.polled) return <PolledMembers rows={rows} />;
  return (
    <div class="gantt">
      {r.type === "classic" ? (
        <p class="dim">For classic groups, Kafka records only the end of a rebalance, so per-member timings are not available.</p>
      ) : (
        <Slowest member={members[0]} call={call} />
      )}
      <Table
        label="Members over time"
        rows={rows}
        columns={{
          Member: (row) => (
            <>
              {row.name} <small>{row.detail}</small>
            </>
          ),
          Timeline: (row) => (
            <div class="span">
              <span
                class={`bar ${row.hue}${row.to === null ? " open" : ""}`}
                style={{ marginLeft: `${x(row.from)}%`, width: `${x(row.to ?? end) - x(row.from)}%` }}
              />
            </div>
          ),
          Duration: (row) => (row.to === null ? "not finished in this rebalance" : timed(row) ? span(row.to - row.from) : "–"),
          Details: (row) => row.did,
        }}
      />
    </div>
  );
}

/** Shows the member that finished last, and the members that it waited for, if any. */
function Slowest({ member, call }: { member?: api.RebalanceMember; call: (id: string) => string }) {
  if (!member?.durationMs) return null;
  const kept = member.waitedFor.map((w) => `${call(w.memberId)} to revoke ${partitions(w.partitions)}`).join(", and for ");
  return (
    <p>
      <Badge>slowest</Badge> <strong>{call(member.memberId)}</strong> finished after {span(member.durationMs)}
      {kept && `, which includes waiting for ${kept}`}.
    </p>
  );
}

interface Move {
  topic: string;
  partition: number;
  before: string[];
  after: string[];
}

/** Returns the partitions whose owners changed. In a share group, a partition can have several owners. */
function movesOf(members: api.RebalanceMember[]): Move[] {
  const all = new Map<string, Move>();
  const note = (m: api.RebalanceMember, side: "before" | "after") => {
    for (const [topic, numbers] of Object.entries(m[side] ?? {})) {
      for (const partition of numbers) {
        const move = all.get(`${partition} ${topic}`) ?? { topic, partition, before: [], after: [] };
        move[side].push(m.memberId);
        all.set(`${partition} ${topic}`, move);
      }
    }
  };
  for (const m of members) {
    note(m, "before");
    note(m, "after");
  }
  return [...all.values()].filter((move) => String(move.before) !== String(move.after));
}

export function Moves({ members, targetAt, type, protocolType }: api.Rebalance) {
  if (!targetAt) return <p class="dim">This rebalance has no target assignment.</p>;
  const call = callers(members);
  const names = (ids: string[] = []) => ids.map(call).join(", ") || <span class="dim">unassigned</span>;
  const alike = Map.groupBy(movesOf(members), (m) => JSON.stringify([m.topic, m.before, m.after]));
  const areTasks = type === "streams" || protocolType === "connect";
  return (
    <Table
      label="Moves"
      rows={[...alike.values()]}
      empty="No assignments changed."
      columns={{
        [areTasks ? "Tasks" : "Partitions"]: (all) =>
          `${shown(all[0]?.topic ?? "")}${all.length === 1 && !areTasks ? "-" : " "}${ranges(all.map((m) => m.partition))}`,
        From: ([m]) => names(m?.before),
        To: ([m]) => names(m?.after),
      }}
    />
  );
}
