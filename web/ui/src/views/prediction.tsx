// What a plan will do, the worst first.
import type * as api from "../api";
import { useAnswer } from "../live";
import { Answered, Badge, Card, GroupLink, Lines, Table } from "../parts";
import { askAll } from "../server";
import { count, number, shown } from "../words";
import { places } from "./sidecars";

const fates = [
  { tone: "bad", words: "will stop", has: (p: api.Prediction) => p.ends },
  { tone: "bad", words: "will rebalance", has: (p: api.Prediction) => p.bump === "certain" },
  { tone: "warn", words: "may rebalance", has: (p: api.Prediction) => p.bump === "ifHeartbeatFallsInside" },
  { tone: "warn", words: "will rebalance later", has: (p: api.Prediction) => p.bump === "atNextEvent" },
  { tone: "good", words: "will not rebalance", has: () => true },
] as const;

const outages: Record<string, string> = {
  leaderless: "will have no leader: nobody can read or write there",
  noCoordinator: "will have no leader: their groups can neither heartbeat nor commit",
  underMinIsr: "will be under min.insync.replicas: producers with acks=all fail",
  coordinatorUnderMinIsr: "will be under min.insync.replicas: their groups can neither commit nor rebalance",
  reassignmentWaits: "will keep their old replicas: a broker of the new ones is down",
};

/** It is asked once: a large plan takes a sidecar a second. */
export function Prediction({ plan }: { plan: api.Change[] }) {
  const answer = useAnswer([], () => askAll<api.Whatif>("whatif", {}, JSON.stringify(plan)), "once");
  return (
    <Answered answer={answer}>
      {(w) => (
        <>
          {w.outages.map((o, i) => (
            <Outage key={i} {...o} />
          ))}
          <Groups {...w} />
        </>
      )}
    </Answered>
  );
}

const Outage = (o: api.Outage) => (
  <div class="notice bad">
    <p>
      <strong>
        {count(o.partitions.count, "partition")} {outages[o.kind] ?? o.kind}
      </strong>
      , {o.until ? `until ${shown(o.until)}` : "for good"}
    </p>
    <Lines of={[places(o.partitions), o.advice]} />
  </div>
);

function Groups({ groups, examined, assumed }: api.Whatif) {
  const byFate = Map.groupBy(groups, (p) => fates.find((fate) => fate.has(p)));
  const rows = fates.flatMap((fate) => (byFate.get(fate) ?? []).map((p) => ({ ...p, fate })));
  const sums = fates.slice(0, -1).flatMap((fate) => (byFate.has(fate) ? `${number(byFate.get(fate)?.length)} ${fate.words}` : []));
  return (
    <Card
      title={`Of ${count(
        examined.reduce((sum, e) => sum + e.groups, 0),
        "group",
      )}, ${sums.join(", ") || "none will rebalance"}`}
    >
      <Table
        label="Predictions"
        rows={rows}
        empty="The plan concerns no group."
        columns={{
          Group: (p) => (
            <>
              <GroupLink id={p.group} /> <small>{p.type}</small>
            </>
          ),
          Prediction: (p) => (
            <>
              <Badge tone={p.fate.tone}>{p.fate.words}</Badge> {!p.ends && <small>{howOften(p.bumps)}</small>}
            </>
          ),
          Moves: (p) => <Moves {...p} />,
          Why: (p) => <Lines of={p.advice ? [...p.why, `instead: ${p.advice}`] : p.why} />,
        }}
      />
      {assumed && <p class="dim">{shown(assumed)}</p>}
    </Card>
  );
}

const howOften = ({ min, max }: api.Bumps) => (max < 2 ? "" : min === max ? `${max} times` : `${min} to ${max} times`);

function Moves({ moves: m, members, type, bump, ends }: api.Prediction) {
  if (!m) return <span class="dim">{bump === "no" || ends ? "–" : "not known"}</span>;
  const text = `${m.moved} of ${count(m.partitions, type === "streams" ? "task" : "partition")}; ${m.stoppedMembers} of ${count(members, "member stops", "members stop")}`;
  const said = (m.moved || m.stoppedMembers ? text : "none") + (type === "classic" ? " (likely)" : "");
  if (!m.list.length) return <>{said}</>;
  return (
    <details>
      <summary>{said}</summary>
      <Lines of={m.list.map((one) => `${one.topic} ${one.partition}: ${one.from} → ${one.to}`)} />
    </details>
  );
}
