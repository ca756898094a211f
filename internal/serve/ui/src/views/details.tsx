// What a group's answer rests on. Each part is folded.
import { href } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { manualHref } from "../manual";
import { Badge, Fold, Lines, severityTone, TopicLink } from "../parts";
import { ask } from "../server";
import { Table } from "../table";
import { callers, dated, host, notableVerdicts, partitions, prose, shown, spaced, span } from "../words";
import { IncidentTable } from "./incidents";
import { LagByPartition, memberLagColumns } from "./lag";

export function Details({ explanation, timeline }: { explanation: api.Explanation; timeline: api.Timeline }) {
  const { group: g, words, incidents, brokerLog } = explanation;
  const [[lane], { offsetEvents }, byPartition] = [timeline.lanes, timeline, g?.lag?.partitions];
  return (
    <div class="card folds">
      <Fold title="Evidence">
        {() => (
          <>
            <Findings findings={g?.diagnosis?.findings ?? []} />
            <Lines of={words.remarks.filter((line) => !aboutFinding.test(line))} />
          </>
        )}
      </Fold>
      {g && !g.polled?.membersProblem && (
        <Fold title="Members" count={g.members.length}>
          {() => <Members {...g} />}
        </Fold>
      )}
      {g && (
        <Fold title="Topics and partitions" count={byPartition?.length}>
          {() => (
            <>
              <Topics g={g} words={words} />
              {byPartition && <LagByPartition members={g.members} partitions={byPartition} />}
            </>
          )}
        </Fold>
      )}
      {incidents && (
        <Fold title="Incidents" count={incidents.length} open={!g}>
          {() => <IncidentTable incidents={incidents} />}
        </Fold>
      )}
      {offsetEvents && (
        <Fold title="Offset events in this period" count={offsetEvents.length}>
          {() => <OffsetEvents events={offsetEvents} />}
        </Fold>
      )}
      {lane && (
        <Fold title="Rebalances in this period" count={lane.total}>
          {() => <Rebalances {...lane} />}
        </Fold>
      )}
      {g && notableVerdicts.includes(g.metadataHash.verdict) && (
        <Fold title={`Why the metadata hash is ${g.metadataHash.verdict === "drift" ? "drifting" : g.metadataHash.verdict}`}>
          {() => (
            <>
              <Lines of={words.verdict} />
              {g.metadataHash.since && <ChangeAt time={g.metadataHash.since} group={g.group} />}
            </>
          )}
        </Fold>
      )}
      {brokerLog && brokerLog.events.length > 0 && (
        <Fold title="Broker log" count={brokerLog.events.length}>
          {() => <BrokerLog {...brokerLog} />}
        </Fold>
      )}
    </div>
  );
}

/** Matches the remarks that Findings shows from their fields. */
const aboutFinding = /^(critical|warning|info|impact|evidence|exception|where|why|next|command|also|cannot tell|checked|manual):/;

const verdicts: Record<string, string> = { supported: "supported", cannotTell: "cannot tell", ruledOut: "ruled out" };

/** Lists every finding with its evidence, and every candidate cause with the reason for its verdict. */
export const Findings = ({ findings }: { findings: api.Finding[] }) => (
  <>
    {findings.map((f) => (
      <div key={f.kind + f.summary} class="stack finding">
        <h3>
          <Badge tone={severityTone(f.severity)}>{shown(f.severity)}</Badge> {prose(f.summary)}
        </h3>
        <Lines of={[f.evidence, f.placeEvidence, f.remedy, f.command].flatMap((line) => line || [])} />
        {f.differential?.candidates && (
          <dl aria-label="Candidate causes">
            {f.differential.candidates.map((c) => (
              <div key={c.cause}>
                <dt>{verdicts[c.verdict] ?? shown(c.verdict)}</dt>
                <dd>
                  <strong>{shown(c.title)}</strong>: {prose(c.evidence)} <span class="dim">{shown(c.confirm ?? "")}</span>
                </dd>
              </div>
            ))}
          </dl>
        )}
        <a href={manualHref("findings.md", f.kind)}>How to confirm and fix this</a>
      </div>
    ))}
  </>
);

const Topics = ({ g, words }: { g: api.Group; words: api.Words }) => (
  <>
    <p class="wrap">
      {g.subscribedTopics.map((name) => (
        <TopicLink key={name} name={name} />
      ))}
    </p>
    {words.lag.length ? (
      <Lines of={words.lag} />
    ) : g.notCurrent ? (
      <p class="dim">Consumer lag is not known.</p>
    ) : (
      <p class="dim">Consumer lag is not known: either the group has no committed offsets, or kraftside is not fetching log end offsets.</p>
    )}
  </>
);

/** Shows the metadata change at the time that a verdict took effect, which is the timestamp of a metadata record. */
function ChangeAt({ time, group }: { time: string; group: string }) {
  const { value } = useAnswer([time], () => ask<api.Timeline>("timeline", { since: time, until: time, group }), "once");
  const change = value?.changes.find((c) => c.timestamp === time);
  return change ? (
    <p>
      <strong>Metadata change at that time:</strong> {shown(change.summary)}
    </p>
  ) : null;
}

const labelled = (parts: Record<string, string | undefined>) =>
  Object.entries(parts)
    .flatMap(([label, text]) => (text ? `${label} ${text}`.trim() : []))
    .join("; ");
const tasks = (t: api.Tasks) => labelled({ active: partitions(t.active), standby: partitions(t.standby), "warm-up": partitions(t.warmup) });

function holdings(m: api.Member): string {
  const [has, target] = m.streams
    ? [tasks(m.streams.assigned), tasks(m.streams.target)]
    : [partitions(m.assigned), partitions(m.target ?? m.assigned)];
  return labelled({
    "": has || "none",
    revoking: m.streams ? tasks(m.streams.pendingRevocation) : partitions(m.pendingRevocation),
    target: target === has ? "" : target || "none",
    "runs connector": m.classic?.connectors?.map(shown).join(", "),
    "standby or warm-up": partitions(m.classic?.standbyTasks),
  });
}

function Members(g: api.Group) {
  const call = callers(g.members);
  return (
    <Table
      label="Members"
      numeric={["Lag", "Time lag"]}
      rows={g.members}
      columns={{
        Member: (m) => (
          <>
            {call(m.memberId)} <small>{shown(m.memberId)}</small>
          </>
        ),
        Host: (m) => host(m.clientHost),
        Rack: (m) => shown(m.rackId ?? "–"),
        State: (m) => m.state ?? "–",
        Assignment: holdings,
        ...memberLagColumns(g),
      }}
    />
  );
}

const OffsetEvents = ({ events }: { events: api.OffsetEvent[] }) => (
  <Table
    label="Offset events"
    rows={events}
    columns={{
      Time: (e) => dated(e.at),
      Event: (e) => (
        <>
          {prose(e.summary)} <small>{prose(e.detail)}</small>
        </>
      ),
      Follows: (e) =>
        e.rebalanceId ? <a href={href("rebalance", { group: e.group, id: e.rebalanceId })}>rebalance to epoch {e.epoch}</a> : "–",
    }}
  />
);

const Rebalances = ({ group, rebalances }: api.Lane) => (
  <Table
    label="Rebalances"
    numeric={["Epoch", "Duration", "Paused for"]}
    rows={rebalances.toReversed()}
    empty="Only the count is retained."
    columns={{
      Time: (r) => <a href={href("rebalance", { group, id: r.id })}>{dated(r.from)}</a>,
      Epoch: (r) => (r.epoch < 0 ? "–" : r.epoch),
      Cause: (r) => spaced(r.cause),
      Duration: (r) => (!r.until ? "in progress" : r.until === r.from ? "–" : span(Date.parse(r.until) - Date.parse(r.from))),
      "Paused for": (r) => (r.unreadMs ? span(r.unreadMs) : "–"),
    }}
  />
);

const BrokerLog = ({ events }: api.BrokerLog) => (
  <>
    <p class="dim">Clients choose parts of these lines, and can forge them in a plain text file.</p>
    <ul class="records" aria-label="Broker log">
      {events.map((e) => (
        <li key={e.at + e.line}>
          {dated(e.at)} · {shown(e.line)}
        </li>
      ))}
    </ul>
  </>
);
