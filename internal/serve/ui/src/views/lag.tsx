// A group's current consumer lag, by member and by partition.
import type * as api from "../api";
import { Progress, TimeLag, TopicLink } from "../parts";
import { Table } from "../table";
import { callers, number, spaced } from "../words";

/** Lag states, from best to worst. */
const states = ["keepsUp", "catchingUp", "behind", "fallingBehind", "stalled"];

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0);

/** Sums the lag of the partitions that a member owns. The age and the state come from its worst partitions. */
function lagOf(m: api.Member, owned: api.PartitionLag[]): (api.Lag & { unknownPartitions?: number }) | undefined {
  const known = owned.filter((p) => p.messages !== null);
  const [oldest] = known.toSorted((a, b) => (b.ageMs ?? 0) - (a.ageMs ?? 0));
  if (!oldest) return owned[0];
  // A partition without a committed offset is assigned, but has no lag entry.
  const assigned = Math.max(owned.length, sum(Object.values(m.assigned).map((numbers) => numbers.length)));
  return {
    ...oldest,
    state: states.findLast((state) => known.some((p) => p.state === state)) ?? oldest.state,
    messages: sum(known.map((p) => p.messages ?? 0)),
    lost: sum(known.map((p) => p.lost ?? 0)) || undefined,
    ahead: sum(known.map((p) => p.ahead ?? 0)) || undefined,
    unknownPartitions: assigned - known.length || undefined,
  };
}

/** Returns the columns for a lag. */
export const lagColumns = <T,>(lagIn: (row: T) => (api.Lag & { unknownPartitions?: number }) | undefined) => ({
  Lag: (row: T) => `${lagIn(row)?.unknownPartitions && lagIn(row)?.messages != null ? "≥ " : ""}${number(lagIn(row)?.messages)}`,
  "Time lag": (row: T) => <TimeLag of={lagIn(row)} />,
  Progress: (row: T) => <Progress of={lagIn(row)} />,
});

/** Returns the table columns that show each member's lag. A share group has none, because its members share partitions. */
export function memberLagColumns({ type, members, lag }: api.Group) {
  if (!lag?.partitions || type === "share") return undefined;
  const owned = Map.groupBy(
    lag.partitions.filter((p) => p.note !== "unsubscribed"),
    (p) => p.members[0],
  );
  const lags = new Map(members.map((m) => [m, lagOf(m, owned.get(m.memberId) ?? [])]));
  return lagColumns((m: api.Member) => lags.get(m));
}

export function LagByPartition({ members, partitions }: { members: api.Member[]; partitions: api.PartitionLag[] }) {
  const call = callers(members);
  // Sorting makes rows move on every refresh, which pays off only if they do not fit on one screen.
  const many = partitions.length > 24;
  return (
    <>
      <Table
        label="Lag by partition"
        rows={many ? partitions.toSorted((a, b) => (b.messages ?? -1) - (a.messages ?? -1)) : partitions}
        numeric={["Leader", "Committed offset", "Log end offset", "Lag", "Time lag"]}
        onPhone={["Partition", "Lag", "Time lag"]}
        columns={{
          Partition: (p) => (
            <>
              <TopicLink name={p.topic} />-{p.partition} <small>{spaced(p.note ?? "")}</small>
            </>
          ),
          Member: (p) => p.members.map(call).join(", ") || "unassigned",
          Leader: (p) => p.leader ?? "–",
          "Committed offset": (p) => number(p.committedOffset < 0 ? null : p.committedOffset),
          "Log end offset": (p) => number(p.endOffset),
          ...lagColumns((p: api.PartitionLag) => p),
        }}
      />
      {partitions.some((p) => !p.ahead && p.committedOffset > (p.endOffset ?? Infinity)) && (
        <small>Log end offsets are polled, so a newer commit can exceed them.</small>
      )}
    </>
  );
}
