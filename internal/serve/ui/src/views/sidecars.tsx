import type * as api from "../api";
import type { Answer } from "../live";
import { Answered, Badge, Card, Title } from "../parts";
import { Table } from "../table";
import { count, dated, number, prose, ranges, shown, span } from "../words";

export const Sidecars = ({ status }: { status: Answer<api.Status> }) => (
  <>
    <Title text="Instances" />
    <Answered answer={status}>
      {(s) => (
        <>
          <Card title="Instance status">
            <Who {...s} />
          </Card>
          <Asked {...s} />
          {s.access && <Access {...s.access} />}
        </>
      )}
    </Answered>
  </>
);

type Row = Partial<api.PeerStatus> & { name: string };

function rowsOf(s: api.Status): Row[] {
  const own = s.groups.partitions.filter((p) => p.role === "answers");
  const advice =
    "check that the broker and its sidecar are running, and that the sidecars can reach each other (peers.address, network policies, tokens)";
  return [
    ...s.missing.map((m) => ({
      name: m.broker < 0 ? "no broker" : `broker ${m.broker}`,
      host: m.host,
      reasons: [{ what: m.error, do: advice }],
    })),
    {
      name: s.nodeId === null ? "whole cluster" : `broker ${s.nodeId}`,
      host: "this instance",
      ready: s.ready,
      reasons: s.reasons,
      warnings: s.warnings,
      version: s.version,
      lagMs: s.metadata.lagMs,
      counts: s.groups.counts,
      answers: own.map((p) => p.partition),
    },
    ...s.peers.map((p) => ({ ...p, name: `broker ${p.broker}` })),
  ];
}

const notices = (r: Row) => (r.warnings ? [...(r.reasons ?? []), ...r.warnings] : r.reasons);

const Who = (s: api.Status) => (
  <Table
    label="Instances"
    rows={rowsOf(s)}
    columns={{
      Instance: (r) => (
        <>
          {r.name} <small>{shown(r.host ?? "")}</small>
        </>
      ),
      State: (r) =>
        r.ready === undefined ? (
          <Badge tone="bad">missing</Badge>
        ) : r.ready ? (
          <Badge tone="good">ready</Badge>
        ) : (
          <Badge tone="warn">not ready</Badge>
        ),
      Metadata: (r) => (r.lagMs == null ? "not known" : r.lagMs ? `${span(r.lagMs)} behind` : "current"),
      Groups: (r) => (
        <>
          {r.ready === false && !r.answers?.length ? "not known" : number(r.counts?.groups)}{" "}
          {Boolean(r.answers?.length) && <small>partitions {ranges(r.answers ?? [])}</small>}
        </>
      ),
      Version: (r) => shown(r.version ?? "–"),
      "Suggested action": (r) =>
        notices(r)?.map((one) => (
          <p key={one.what}>
            {prose(one.what)}: <strong>{shown(one.do)}</strong>
          </p>
        )) ?? "none",
    }}
  />
);

function Asked({ metadata: m, groups, store, lag, notCurrent, noReceiver }: api.Status) {
  const unreadable = notCurrent?.some((n) => n.log === "offsets" || groups.source === "dir");
  const behind = groups.partitions.reduce((sum, p) => sum + Math.max(0, (p.endOffset ?? 0) - 1 - (p.offset ?? -1)), 0);
  return (
    <Card title="This instance">
      <dl>
        <dt>{m.polled ? "metadata" : "metadata log"}</dt>
        <dd>
          {m.offset === null ? "not read yet" : m.polled ? `polled ${dated(m.polled.until)}` : `at offset ${number(m.offset)}`}
          {m.writtenAt && `, written ${dated(m.writtenAt)}`}
          {m.silentSince && `; no response since ${dated(m.silentSince)}`}
        </dd>
        <dt>{groups.source === "poll" ? "groups" : "offsets topic"}</dt>
        <dd>
          {unreadable
            ? "not known to be current"
            : groups.source === "poll"
              ? "polled"
              : `${count(groups.partitions.length, "partition")}, ${count(behind, "record")} behind`}
        </dd>
        <dt>store</dt>
        <dd>{store ? shown(store.reason ?? `${number(Math.ceil(store.bytes / 1024))} KiB`) : "none: history is lost on restart"}</dd>
        <dt>lag</dt>
        <dd>
          {!lag
            ? "not tracked"
            : lag.incomplete
              ? `incomplete for ${count(lag.incomplete, "group")}: ${shown(lag.problem ?? "")}`
              : notCurrent
                ? "not current"
                : "known"}
        </dd>
        {noReceiver && (
          <>
            <dt>alerts</dt>
            <dd>no receiver is configured, so no notifications are sent</dd>
          </>
        )}
        <dt>web UI</dt>
        <dd>
          <a href="licences.txt">third-party licenses</a>
        </dd>
      </dl>
    </Card>
  );
}

const levels: Record<string, string> = {
  full: "Full: both logs are read.",
  offsetsTopic: "Offsets topic: metadata is polled, and groups are read from __consumer_offsets.",
  polling: "Polling: groups and their offsets are polled.",
};

const Access = ({ level, missing, notes }: api.Access) => (
  <Card title="Access level">
    <p>{levels[level] ?? shown(level)}</p>
    {missing.map((one) => (
      <p key={one.what}>
        {shown(one.what)}
        {one.do && <br />}
        {one.do && <code>{shown(one.do)}</code>}
      </p>
    ))}
    {notes?.map((note) => (
      <p key={note} class="dim">
        Note: {shown(note)}.
      </p>
    ))}
  </Card>
);
