import { param } from "../address";
import { AnswerPanel } from "../answer";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Answered, Badge, Card, GroupLink, lacks, Title } from "../parts";
import { ask } from "../server";
import { diagnose } from "../subject";
import { Table } from "../table";
import { count, dated, named } from "../words";
import { lagColumns } from "./lag";
import { Flaws, useReaders } from "./topics";

type Placed = api.OneTopic & api.BrokerList;

export function Topic() {
  const name = param("name") ?? "";
  const answer = useAnswer([name], async (): Promise<Placed> => {
    const [topic, brokers] = await Promise.all([ask<api.OneTopic>(`topics/${encodeURIComponent(name)}`), ask<api.BrokerList>("brokers")]);
    return { ...brokers, ...topic };
  });
  const diagnosis = useAnswer([name], () => diagnose({ kind: "topic", name })).value;
  const readersOf = useReaders();
  const all = answer.value?.partitions;
  return (
    <>
      <Title text={named(name)}>
        {all && (
          <>
            <Badge>{count(all.length, "partition")}</Badge>
            <Flaws of={all} />
          </>
        )}
      </Title>
      <Answered answer={answer}>
        {(topic) => (
          <>
            {diagnosis?.answer.kind && <AnswerPanel answer={diagnosis.answer} tone={diagnosis.notCurrent ? "plain" : undefined} />}
            <Replicas {...topic} />
            <div class="cards">
              <Card title="Consumer groups">
                <Table
                  label="Groups"
                  rows={readersOf(topic)}
                  empty={lacks(topic) ? "No known groups." : undefined}
                  numeric={["Lag", "Time lag"]}
                  columns={{ Group: (r) => <GroupLink id={r.group} />, ...lagColumns((r: { lag?: api.Lag }) => r.lag) }}
                />
              </Card>
              <Identity {...topic} />
            </div>
          </>
        )}
      </Answered>
    </>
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
          Leader: (p) => p.leader ?? "none",
          ISR: (p) => p.isr.join(", ") || "empty",
          Notes: (p) => <Flaws of={[p]} />,
        }}
      />
    </Card>
  );
}

const Identity = ({ topicId, hash }: api.Topic) => (
  <Card title="Topic hash">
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
  </Card>
);
