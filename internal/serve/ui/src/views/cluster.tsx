import { AnswerPanel, StateBadge, stateLabel } from "../answer";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Answered, Badge, BrokerLink, Card, Places, Title, type Tone } from "../parts";
import { ask } from "../server";
import { diagnose } from "../subject";
import { Table } from "../table";
import { clock, count, dated, named, number, shown, span } from "../words";
import { DiskSummary, fullestPercent } from "./disks";
import { restartHref, useRestartVerdict, VerdictBadge } from "./safety";

/** Counts the partitions in each abnormal state. Only a finding has a severity. */
function risks(h: api.Health) {
  const of = (partitions: api.PartitionCount | undefined, problem: string, impact: string) =>
    partitions?.count ? [{ partitions, impact, what: `${count(partitions.count, "partition")} ${problem}` }] : [];
  return [
    ...of(h.leaderless, "offline (no leader)", "Produce and fetch requests fail."),
    ...of(h.underMinIsr, "below min.insync.replicas", "Producers with acks=all fail, and consumers receive no new records (Kafka 3.7+)."),
    ...of(h.offsetsUnderMinIsr, "of the offsets topic not writable", "Their groups cannot commit offsets or rebalance."),
    ...of(h.offlineDirectory, "with a replica in a failed log directory", "The replica is offline."),
    ...of(h.underReplicated, "under-replicated", "They tolerate fewer broker failures."),
    ...of(h.reassignmentWaits, "being reassigned to a broker that is down", "The reassignment is stalled."),
  ];
}

/** Reports whether the cluster's state is current, and not only the last known one. */
export const isClusterCurrent = (status: api.Status, failed: boolean) => !failed && !status.notCurrent?.some((n) => n.log === "metadata");

export const FindingBadge = ({ severity, current }: { severity: string; current: boolean }) =>
  current ? <StateBadge state={severity} /> : <Badge>{stateLabel(severity)} (last known)</Badge>;

export function Cluster({ status }: { status: Answer<api.Status> }) {
  const current = Boolean(status.value && isClusterCurrent(status.value, Boolean(status.error)));
  const worst = status.value?.findings?.[0];
  return (
    <>
      <Title text="Cluster">{worst && <FindingBadge severity={worst.severity} current={current} />}</Title>
      {/* Every sidecar has the whole metadata log, so missing peers do not make this view incomplete. */}
      <Answered answer={{ ...status, value: status.value && { ...status.value, missing: [] } }}>
        {(s) =>
          s.health ? <Overview status={s} health={s.health} current={current} /> : <p class="dim">The cluster's health is not known.</p>
        }
      </Answered>
    </>
  );
}

interface Known {
  status: api.Status;
  health: api.Health;
  /** Whether the metadata is current. Otherwise every state is only the last known one. */
  current: boolean;
}

/** Shows the findings of the status, which also has the affected groups that only other sidecars know. */
function Answers({ status: { findings }, current }: Known) {
  if (!findings) return current ? <WithoutFindings /> : null;
  return (
    <>
      {findings.map(
        (f, n) =>
          f.document && (
            <AnswerPanel
              key={JSON.stringify([f.subject, f.kind])}
              label={`Answer ${n + 1}`}
              document={f.document}
              affected={f.affectedGroups}
              tone={current ? undefined : "plain"}
            />
          ),
      )}
    </>
  );
}

/** Says what could not be checked, and whether an incident has just ended. */
function WithoutFindings() {
  const { value, error } = useAnswer([], () => diagnose({ kind: "cluster" }));
  return value && !error ? <AnswerPanel document={value.document} /> : null;
}

const Observed = (p: { tone: Tone; current: boolean; text: string }) =>
  p.current ? <Badge tone={p.tone}>{p.text}</Badge> : <Badge>{p.text} (last known)</Badge>;

function Overview(known: Known) {
  const { kafka, clusterId, access } = known.status;
  const brokers = useAnswer([], () => ask<api.BrokerList>("brokers", { detail: "true" }));
  return (
    <>
      <Answers {...known} />
      <p>
        {count(kafka.brokers, "broker")},{" "}
        {access?.zooKeeper ? "ZooKeeper mode" : `metadata.version ${kafka.metadataVersion ?? "not known"}`}, cluster ID{" "}
        <code>{shown(clusterId ?? "not known")}</code>
      </p>
      <Card title="Brokers">
        <Answered answer={brokers}>{(list) => <Brokers {...known} brokers={list.brokers} />}</Answered>
      </Card>
      <Partitions {...known} />
      <Quorum {...known} />
    </>
  );
}

/** Up to this many brokers get their verdict unasked. Each verdict is a prediction on all sidecars. */
const maxVerdicts = 12;

function Brokers({ brokers, health, current }: Known & { brokers: api.Broker[] }) {
  const down = (b: api.Broker) => health.brokersDown.find((d) => d.broker === b.broker);
  return (
    <>
      <Table
        label="Brokers"
        rows={brokers}
        numeric={["Partitions", "Leaders"]}
        keys={{
          Broker: (b) => b.broker,
          Disk: (b) => fullestPercent(b.detail?.disks) ?? -1,
          Partitions: (b) => b.detail?.replicas ?? -1,
          "Safe to restart?": (b) => b.broker,
        }}
        columns={{
          Broker: (b) => <BrokerLink id={b.broker} />,
          State: (b) => {
            const since = down(b)?.since;
            const text = b.fenced ? "fenced" : down(b) ? "shutting down" : "up";
            return (
              <>
                <Observed tone={text === "up" ? "good" : "bad"} current={current} text={text} />
                {since && <small>since {dated(since)}</small>}
              </>
            );
          },
          Host: (b) => shown(b.detail?.hosts.join(", ") || "–"),
          Rack: (b) => (b.rack === null ? <span class="dim">none</span> : named(b.rack)),
          Disk: (b) => (
            <>
              <DiskSummary disks={b.detail?.disks} />
              {b.fenced && b.detail?.disksReadAt && <small>at {clock(b.detail.disksReadAt)}</small>}
            </>
          ),
          Partitions: ({ detail: d }) => (
            <>
              {number(d?.replicas)} {d?.outOfSync ? <small>{number(d.outOfSync)} out of sync</small> : null}
            </>
          ),
          Leaders: (b) => number(b.detail?.leaders),
          "Safe to restart?": (b) =>
            brokers.length > maxVerdicts ? <a href={restartHref(b.broker)}>Check</a> : <Restart key={b.broker} broker={b.broker} />,
        }}
      />
      <p class="dim">Each verdict applies to restarting that broker alone.</p>
    </>
  );
}

function Restart({ broker }: { broker: number }) {
  const safety = useRestartVerdict(broker);
  if (!safety) return <span class="dim">Loading…</span>;
  // One outage that seems tolerable must not hide another.
  const outages = safety.checks.filter((c) => c.verdict === "unsafe" && c.name !== "redundancy").map((c) => c.text);
  const reasons = safety.verdict === "safe" ? [] : [...new Set([safety.reason, ...outages])];
  return (
    <>
      <VerdictBadge of={safety} /> <a href={restartHref(broker)}>Details</a>
      {reasons.map((reason) => (
        <small key={reason}>{shown(reason)}</small>
      ))}
    </>
  );
}

const voterStates: Record<string, { tone: Tone; text: string }> = {
  up: { tone: "good", text: "up" },
  brokerDown: { tone: "bad", text: "broker down" },
  notFetching: { tone: "bad", text: "not fetching" },
  behind: { tone: "warn", text: "behind" },
};

function Quorum({ status, health: { quorum }, current }: Known) {
  return (
    <Card title="Controller quorum">
      {quorum ? (
        <>
          <p>
            The quorum needs {quorum.majority} of {count(quorum.voters.length, "voter")}.
            {quorum.inferred && " No record lists the voters, so these are the registered controllers."}
          </p>
          <Table
            label="Voters"
            rows={quorum.voters}
            columns={{
              Voter: (v) => `node ${v.node}`,
              Roles: (v) => (v.combined ? "broker, controller" : "controller"),
              State: (v) => {
                const state = voterStates[v.state];
                return (
                  <>
                    {state ? <Observed {...state} current={current} /> : <Badge>not known</Badge>}{" "}
                    {current && v.node === status.metadata.leader && "active controller"}
                  </>
                );
              },
              Lag: (v) =>
                current && v.lag !== undefined ? (
                  <>
                    {count(v.lag, "record")}
                    {v.state !== "up" && v.sinceFetchMs !== undefined && <small>last fetch {span(v.sinceFetchMs)} ago</small>}
                  </>
                ) : (
                  <span class="dim">not known</span>
                ),
            }}
          />
          {quorum.voters.some((v) => v.state === "unknown") && (
            <p class="dim">
              The quorum could not be queried, and the metadata log does not show whether a dedicated controller is running. Check with{" "}
              <code>kafka-metadata-quorum.sh</code>.
            </p>
          )}
        </>
      ) : (
        <p class="dim">The voters are not known.</p>
      )}
    </Card>
  );
}

const Partitions = ({ health, current }: Known) => (
  <Card title="Partitions at risk">
    {risks(health).length > 1 && <p class="dim">A partition can be in several rows.</p>}
    <Table
      label="Partitions at risk"
      rows={risks(health)}
      empty={current ? "None." : "None in the last known state."}
      columns={{
        Problem: (r) => (current ? r.what : `${r.what} (last known)`),
        Partitions: (r) => <Places {...r.partitions} />,
        Impact: (r) => (
          <>
            {r.impact}
            {r.partitions.first.map((p) => p.recovery && <small key={p.recovery}>{shown(p.recovery)}</small>)}
          </>
        ),
      }}
    />
  </Card>
);
