import { useMemo } from "preact/hooks";
import { here, param } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Answered, Badge, GroupLink, Lag, Search, Title, TopicLink } from "../parts";
import { ask, containing } from "../server";
import { Table } from "../table";
import { count, number } from "../words";
import { useSummaries } from "./groups";

export interface Reader {
  group: string;
  lag?: api.Lag;
  /** The group's worst problem, which may concern another topic. */
  problem?: api.Finding;
}

/** Finds the groups that subscribe to a topic or have offsets in it, highest lag first. */
export function useReaders(): (topic: api.Topic) => Reader[] {
  const groups = useSummaries().value?.groups;
  const lags = useMemo(() => {
    const all = (groups ?? []).flatMap((g) =>
      Object.entries(g.topicLags ?? {}).map(([topic, lag]) => ({ topic, group: g.group, lag, problem: g.problem })),
    );
    return Map.groupBy(all, (reader) => reader.topic);
  }, [groups]);
  return (topic) => {
    const ids = [...topic.groups, ...(topic.offsetsOnlyGroups ?? [])];
    const readers = new Map<string, Reader>(ids.map((group) => [group, { group }]));
    for (const reader of lags.get(topic.name) ?? []) readers.set(reader.group, reader);
    return [...readers.values()].sort((a, b) => (b.lag?.ageMs ?? 0) - (a.lag?.ageMs ?? 0));
  };
}

export const inOneRack = (p: api.Partition) => p.racks.length > 1 && p.racks.length === p.replicas.length && new Set(p.racks).size === 1;

export function Flaws({ of }: { of: api.Partition[] }) {
  const flaws = [
    ["bad", "offline", of.filter((p) => p.leader === null)],
    ["warn", "under-replicated", of.filter((p) => p.isr.length < p.replicas.length)],
    ["warn", "in a single rack", of.filter(inOneRack)],
    ["plain", "being reassigned", of.filter((p) => p.addingReplicas || p.removingReplicas)],
  ] as const;
  return (
    <span class="chips">
      {flaws.map(
        ([tone, what, which]) =>
          which.length > 0 && (
            <Badge key={what} tone={tone}>
              {of.length > 1 && number(which.length)} {what}
            </Badge>
          ),
      )}
    </span>
  );
}

export function Topics() {
  const question = { match: containing(param("q")), after: param("after") };
  const answer = useAnswer([question], () => ask<api.TopicList>("topics", question));
  const readersOf = useReaders();
  return (
    <>
      <Title text="Topics" />
      <div class="controls">
        <Search label="Find a topic" />
      </div>
      <Answered answer={answer}>
        {({ topics, next, notCurrent }) => (
          <div class="card">
            <Table
              label="Topics"
              rows={topics}
              empty={notCurrent && "No known topics."}
              onPhone={["Topic", "Partitions"]}
              columns={{
                Topic: (t) => <TopicLink name={t.name} />,
                Partitions: (t) => (
                  <>
                    {number(t.partitions.length)} <Flaws of={t.partitions} />
                  </>
                ),
                "Consumer groups": (t) => <Readers of={readersOf(t)} />,
              }}
            />
            {next && (
              <a href={here({ after: next })} onClick={() => scrollTo(0, 0)}>
                Next page
              </a>
            )}
          </div>
        )}
      </Answered>
    </>
  );
}

const few = 5;

const Readers = ({ of }: { of: Reader[] }) => (
  <div class="wrap">
    {of.slice(0, few).map((r) => (
      <span key={r.group}>
        <GroupLink id={r.group} /> {r.lag && (r.lag.problem ? <span class="dim">lag not known</span> : <Lag of={r.lag} />)}
      </span>
    ))}
    {of.length > few && `and ${count(of.length - few, "other")}`}
    {!of.length && <span class="dim">–</span>}
  </div>
);
