// One topic: the answer, its traffic over time, its consumers, and then its partitions.
import { param } from "../address";
import type { Figure } from "../answer";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Answered, Badge, BrokerLink, Card, Fold, GroupLink, Health, lacks, Title } from "../parts";
import { ask } from "../server";
import { Table } from "../table";
import type { Plot } from "../timeline/plot";
import { roundCount } from "../timeline/samples";
import { Timeline } from "../timeline/timeline";
import { count, dated, minute, named, rate, shown, size } from "../words";
import { lagColumns } from "./lag";
import { describeValue, plotsOfSignals, Signals } from "./signals";
import { SubjectAnswer, SubjectBadge, SubjectFolds, useDiagnosis } from "./subject";
import { Flaws, type Reader, useReaders } from "./topics";
import { LostOffsets, Producers } from "./writes";

type Placed = api.OneTopic & api.BrokerList;

export function Topic({ status }: { status: Answer<api.Status> }) {
  const name = param("name") ?? "";
  const path = `topics/${encodeURIComponent(name)}`;
  const answer = useAnswer([name], async (): Promise<Placed> => {
    const [topic, brokers] = await Promise.all([ask<api.OneTopic>(path), ask<api.BrokerList>("brokers")]);
    return { ...brokers, ...topic };
  });
  // The size and the producers take requests to the brokers, so they are measured only once, and do not delay the rest.
  const probed = useAnswer([name], () => ask<api.OneTopic>(path, { measure: "true", producers: "true" }), "once").value;
  const measured = probed?.size;
  const diagnosed = useDiagnosis({ kind: "topic", name }, status.value);
  const { diagnosis } = diagnosed;
  const history = diagnosis?.trafficHistory;
  const readersOf = useReaders();
  const all = answer.value?.partitions;
  return (
    <>
      <Title text={named(name)}>
        <SubjectBadge {...diagnosed} />
        {all && (
          <>
            <Badge>{count(all.length, "partition")}</Badge>
            {all.length > 0 && <Badge>replication factor {replicationFactor(all)}</Badge>}
            <Flaws of={all} />
          </>
        )}
      </Title>
      <Answered answer={answer}>
        {(topic) => (
          <>
            <SubjectAnswer {...diagnosed} figures={figuresOf(topic.traffic, diagnosis, measured)} />
            {diagnosis?.lostOffsets && <LostOffsets topic={name} ranges={diagnosis.lostOffsets} />}
            {diagnosis && (
              <Timeline
                subject={{
                  id: diagnosis.subject,
                  groups: readersOf(topic).map((r) => r.group),
                  incidents: diagnosis.incidents,
                }}
                plots={[...(history ? [trafficPlot(history, !topic.traffic?.problem)] : []), ...plotsOfSignals(diagnosis.signals)]}
              >
                {() => <Unknowns traffic={topic.traffic} history={history} size={measured} />}
              </Timeline>
            )}
            {diagnosis && (
              <Signals
                of={diagnosis.signals}
                empty="No signal of this topic was measured in the last 90 s. Only busy topics have signals."
              />
            )}
            {probed && <Producers {...probed} />}
            <Consumers topic={topic} readers={readersOf(topic)} />
            <Replicas {...topic} />
            <div class="card folds">
              {diagnosis && <SubjectFolds {...diagnosis} />}
              <Fold title="Topic hash">{() => <Identity {...topic} />}</Fold>
            </div>
          </>
        )}
      </Answered>
    </>
  );
}

/** Omits the replicas that a reassignment is removing. Partitions can differ, so the result may be a range. */
function replicationFactor(all: api.Partition[]): string {
  const factors = [...new Set(all.map((p) => p.replicas.length - (p.removingReplicas?.length ?? 0)))];
  const [lowest, highest] = [Math.min(...factors), Math.max(...factors)];
  return lowest === highest ? `${lowest}` : `${lowest} to ${highest}`;
}

function figuresOf(traffic?: api.TopicTraffic, diagnosis?: api.SubjectDiagnosis, measured?: api.TopicSize): Figure[] {
  const [perSecond, usual, bytes] = [traffic?.messagesPerSecond, diagnosis?.trafficHistory?.usualNow, measured?.bytes];
  const delay = diagnosis?.signals?.find((s) => s.kind === "replicationDelay");
  const all = [
    traffic && { label: "Messages/s", value: perSecond == null ? "not known" : rate(perSecond) },
    usual !== undefined && { label: "Usual now", value: `≥ ${rate(usual)}` },
    delay && { label: "Write delay", value: describeValue(delay) },
    measured && { label: "Size", value: bytes == null ? "not known" : `${measured.isBound ? "≥ " : ""}${size(bytes)}` },
  ];
  return all.flatMap((figure) => figure || []);
}

function trafficPlot({ minutes, hours, usual }: api.TrafficHistory, isMeasured: boolean): Plot {
  const steps = (all: api.RateRange[]) =>
    all.map((r) => ({ from: Date.parse(r.from), to: Date.parse(r.until), low: r.low, value: r.high }));
  // An hour that overlaps the minutes is drawn in full, because its range may stem from any part of it.
  const recent = steps(minutes);
  const earlier = steps(hours).filter((s) => s.from + minute <= (recent[0]?.from ?? Infinity));
  return {
    name: "Traffic",
    what: "messages/s",
    series: [
      { kind: "range", name: "hourly range", steps: earlier },
      { kind: "reference", name: "usual low", steps: steps(usual) },
      { kind: "value", name: "produced", steps: recent },
    ],
    format: rate,
    round: roundCount,
    overdueMs: isMeasured ? 3 * minute : 0,
  };
}

function Unknowns({ traffic, history, size }: { traffic?: api.TopicTraffic; history?: api.TrafficHistory; size?: api.TopicSize }) {
  const notes = [
    traffic?.problem && `The current traffic is not known, because ${traffic.problem}.`,
    !history && "There is no traffic history.",
    history &&
      history.usualNow === undefined &&
      "The usual rate at this time of day is known only from earlier days, and there is none yet.",
    size?.problem && `The size is ${size.isBound ? "a lower bound" : "not known"}: ${size.problem}.`,
  ].filter(Boolean);
  return notes.length ? <small>{shown(notes.join(" "))}</small> : null;
}

function Consumers({ topic, readers }: { topic: Placed; readers: Reader[] }) {
  // The lag omits the partitions without a leader.
  const unknownPartitions = topic.partitions.filter((p) => p.leader === null).length;
  const { Progress, ...figures } = lagColumns((r: Reader) => r.lag && { ...r.lag, unknownPartitions });
  return (
    <Card title="Consumer groups">
      <Table
        label="Groups"
        rows={readers}
        empty={lacks(topic) ? "No known groups." : undefined}
        numeric={["Lag", "Time lag"]}
        columns={{
          Group: (r) => <GroupLink id={r.group} />,
          ...figures,
          State: (r) => (r.problem ? <Health problem={r.problem} /> : Progress(r)),
        }}
      />
    </Card>
  );
}

function Replicas({ partitions, brokers }: Placed) {
  const racks = new Map(brokers.map((b) => [b.broker, b.rack]));
  const rackName = (rack?: string | null) => (rack === undefined ? "not registered" : named(rack ?? "no rack"));
  const replicas = Map.groupBy(
    partitions.flatMap((p) => p.replicas),
    (id) => racks.get(id),
  );
  const leaders = Map.groupBy(
    partitions.flatMap((p) => p.leader ?? []),
    (id) => racks.get(id),
  );
  return (
    <Card title="Replicas by rack">
      <p class="wrap">
        {[...new Set([...racks.values(), ...replicas.keys()])].sort().map((rack) => (
          <span key={rack}>
            <span class="chip">{rackName(rack)}</span> {count(replicas.get(rack)?.length ?? 0, "replica")},{" "}
            {count(leaders.get(rack)?.length ?? 0, "leader")}
          </span>
        ))}
      </p>
      <Table
        label="Partitions"
        rows={partitions}
        columns={{
          Partition: (p) => p.partition,
          Replicas: (p) => (
            <div class="chips">
              {p.replicas.map((id) => (
                <span key={id} class={`replica chip${p.isr.includes(id) ? "" : " hollow"}`}>
                  <strong>{id}</strong> {rackName(racks.get(id))}
                </span>
              ))}
            </div>
          ),
          Leader: (p) => (p.leader === null ? "none" : racks.has(p.leader) ? <BrokerLink id={p.leader} /> : `broker ${p.leader}`),
          ISR: (p) => p.isr.join(", ") || "empty",
          Notes: (p) => <Flaws of={[p]} />,
        }}
      />
    </Card>
  );
}

const Identity = ({ topicId, hash }: api.Topic) => (
  <dl>
    <dt>topic ID</dt>
    <dd>
      <code>{topicId}</code>
    </dd>
    <dt>hash</dt>
    <dd>
      <code>{hash.kafka ?? "none"}</code>
    </dd>
    {hash.since?.record && hash.since.timestamp && (
      <>
        <dt>last change</dt>
        <dd>
          {dated(hash.since.timestamp)}, {hash.since.offset === -1 ? "polled" : `${hash.since.record} at offset ${hash.since.offset}`}
        </dd>
      </>
    )}
  </dl>
);
