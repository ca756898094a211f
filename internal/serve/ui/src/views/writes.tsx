// Who writes to a topic, and which of its writes were lost.
import type * as api from "../api";
import { BrokerLink, Card } from "../parts";
import { Table } from "../table";
import { count, dated, number, shown, size } from "../words";

export const LostOffsets = ({ topic, ranges }: { topic: string; ranges: api.LostOffsets[] }) => (
  <Card title="Lost offsets">
    <Table
      label="Lost offsets"
      rows={ranges}
      numeric={["Committed"]}
      columns={{
        Partition: (r) => `${shown(topic)}-${r.partition}`,
        Offsets: (r) => (r.first === r.last ? r.first : `${r.first} to ${r.last}`),
        "Former leader": (r) => <BrokerLink id={r.broker} />,
        Committed: (r) => number(r.committed),
      }}
    />
    <small>
      Elections have discarded at least these offsets in the last 30 min. A producer with acks=all resends only the messages that were not
      committed.
    </small>
  </Card>
);

function describeWriters({ acls, principals, deniedPrincipals }: api.TopicProducers): string {
  if (acls === "unknown") return "not known";
  if (acls === "none") return "the topic has no ACLs";
  if (!principals.length) return "no ACL allows writes; super users need none";
  return `${principals.join(", ")}, ${deniedPrincipals ? `except ${deniedPrincipals.join(", ")}` : "and super users"}`;
}

function describeIDs({ producerIds, withoutIdempotence }: api.BatchSample): string {
  if (!producerIds) return "not idempotent, so they cannot be counted";
  return `at least ${count(producerIds.length, "producer ID")}${withoutIdempotence ? ", and writes without idempotence" : ""}`;
}

function sampleRows(s: api.BatchSample, transactionalIds: string[] = []): Record<string, string> {
  const unnamed = (s.transactionalProducerIds?.length ?? 0) - transactionalIds.length;
  const dates = s.oldest && s.newest ? `, dated ${dated(s.oldest)} to ${dated(s.newest)}` : "";
  return {
    Producers: describeIDs(s),
    Transactional: [...transactionalIds, ...(unnamed > 0 ? [count(unnamed, "unnamed producer ID")] : [])].join(", "),
    Batches: `${size(s.bytes / s.batches)} and ${count(Math.round(s.messages / s.batches), "message")} on average`,
    Compression: Object.keys(s.compression ?? {}).join(", "),
    "Based on": `${count(s.batches, "batch", "batches")} in ${count(s.partitions, "partition")}${dates}`,
  };
}

export function Producers({ producers }: api.Topic) {
  const sample = producers?.sample;
  const rows = Object.entries({
    "May write": producers ? describeWriters(producers) : "not known",
    ...(sample?.batches ? sampleRows(sample, producers?.transactionalIds) : { Producers: "not known, because no batch was read" }),
    "Not read": sample?.problem ?? "",
  });
  return (
    <Card title="Producers">
      <dl class="reasons">
        {rows.map(
          ([label, text]) =>
            text && (
              <div key={label}>
                <dt>{label}</dt>
                <dd>{shown(text)}</dd>
              </div>
            ),
        )}
      </dl>
      <small>Kafka does not record a producer's client ID, principal, address or acks.</small>
    </Card>
  );
}
