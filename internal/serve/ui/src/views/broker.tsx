// One broker: the answer, whether it can be restarted, and then the evidence over time.
import { href, param } from "../address";
import type { Figure } from "../answer";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Answered, Card, Places, Title } from "../parts";
import { ask } from "../server";
import { Timeline } from "../timeline/timeline";
import { named, number, shown } from "../words";
import { Disks, describeFullest, diskPlot } from "./disks";
import { restartHref, SafetyPanel, useRestartVerdict } from "./safety";
import { plotsOfSignals, Signals } from "./signals";
import { SubjectAnswer, SubjectBadge, SubjectFolds, useDiagnosis } from "./subject";

export function Broker({ status }: { status: Answer<api.Status> }) {
  const id = param("id") ?? "";
  const list = useAnswer([], () => ask<api.BrokerList>("brokers", { detail: "true" }));
  const diagnosed = useDiagnosis({ kind: "broker", name: id }, status.value);
  const { diagnosis, affected } = diagnosed;
  const broker = list.value?.brokers.find((b) => String(b.broker) === id);
  const detail = broker?.detail;
  const facts = [...(diagnosis?.hosts ?? []), broker && (broker.rack === null ? "no rack" : `rack: ${broker.rack}`)];
  return (
    <>
      <Title text={`Broker ${named(id)}`}>
        <SubjectBadge {...diagnosed} />
        <span class="dim standing">{shown(facts.filter(Boolean).join(" · "))}</span>
      </Title>
      {/* The diagnosis says why the list lacks an ID. */}
      <Answered answer={list.value && !broker ? { ...list, value: diagnosis && list.value, error: diagnosed.error } : list}>
        {() => (
          <>
            <SubjectAnswer {...diagnosed} figures={detail ? figuresOf(detail, broker.fenced) : []} />
            {diagnosis?.affectedPartitions && (
              <Card title="Offline or out-of-sync partitions">
                <Places {...diagnosis.affectedPartitions} />
              </Card>
            )}
            {diagnosis && <Signals of={diagnosis.signals} empty="No signal of this broker was measured in the last 90 s." />}
            {broker && <Restart broker={broker.broker} problems={status.value?.findings} />}
            {diagnosis && (
              <Timeline
                subject={{
                  id: diagnosis.subject,
                  groups: affected?.groups ?? [],
                  incidents: diagnosis.incidents,
                }}
                plots={[...plotsOfSignals(diagnosis.signals), ...(diagnosis.diskHistory ? [diskPlot(diagnosis.diskHistory)] : [])]}
              >
                {() => null}
              </Timeline>
            )}
            {detail && (
              <div class="cards halves">
                <Replicas {...detail} />
                <Disks {...detail} />
              </div>
            )}
            {diagnosis && (
              <div class="card folds">
                <SubjectFolds {...diagnosis} />
              </div>
            )}
          </>
        )}
      </Answered>
    </>
  );
}

const figuresOf = (d: api.BrokerDetail, isDown: boolean): Figure[] => [
  { label: "Leaders", value: number(d.leaders) },
  { label: "Replicas", value: number(d.replicas) },
  { label: isDown && d.disks.length ? "Disk used (last known)" : "Disk used", value: describeFullest(d.disks) },
];

function Restart({ broker, problems }: { broker: number; problems?: api.Finding[] }) {
  const safety = useRestartVerdict(broker);
  if (!safety)
    return (
      <p role="status" class="card dim">
        Loading…
      </p>
    );
  return (
    <SafetyPanel question={`Can I restart broker ${broker}?`} of={safety} problems={problems}>
      <a href={restartHref(broker)}>View all checks, and the cost</a>
      <a href={href("cluster")}>Compare with the other brokers</a>
    </SafetyPanel>
  );
}

const Replicas = (d: api.BrokerDetail) => (
  <Card title="Replicas and leaders">
    <dl>
      <dt>Replicas</dt>
      <dd>{number(d.replicas)}</dd>
      <dt>Out of sync</dt>
      <dd>{number(d.outOfSync)}</dd>
      <dt>Current leaders</dt>
      <dd>{number(d.leaders)}</dd>
      <dt>Preferred leaders</dt>
      <dd>{number(d.preferredLeaders)}</dd>
    </dl>
  </Card>
);
