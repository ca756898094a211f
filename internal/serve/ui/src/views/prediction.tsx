// The verdict on a plan, and then its costs.
import type * as api from "../api";
import type { Answer } from "../live";
import { Answered, Badge, Card, Fold, GroupLink, Lines, lacks, Places } from "../parts";
import { Table } from "../table";
import type { Verdict } from "../verdict";
import { clock, count, number, shown, spaced } from "../words";
import { SafetyPanel } from "./safety";

const fates = [
  { tone: "bad", words: "will shut down", has: (p: api.Prediction) => p.ends },
  { tone: "warn", words: "will rebalance", has: (p: api.Prediction) => p.bump === "certain" },
  { tone: "warn", words: "will probably rebalance", has: (p: api.Prediction) => p.bump === "likely" },
  { tone: "plain", words: "may rebalance", has: (p: api.Prediction) => p.bump === "ifHeartbeatFallsInside" },
  { tone: "plain", words: "will rebalance later", has: (p: api.Prediction) => p.bump === "atNextEvent" },
  { tone: "good", words: "will not rebalance", has: () => true },
] as const;

interface Props {
  answer: Answer<api.Whatif>;
  verdict?: Verdict;
  problems?: api.Finding[];
  checkAgain: () => void;
}

export const Prediction = ({ answer, verdict, problems, checkAgain }: Props) => (
  <>
    {verdict && (
      <SafetyPanel of={verdict} problems={problems}>
        {verdict.at && <span class="dim">Checked at {clock(verdict.at)}</span>}
        <button type="button" onClick={checkAgain}>
          Check again
        </button>
      </SafetyPanel>
    )}
    {!answer.error && (
      <Answered answer={answer}>
        {(w) => (
          <>
            <Affected {...w} />
            <Groups {...w} />
          </>
        )}
      </Answered>
    )}
  </>
);

const DeletedTopics = (w: api.Whatif) => (
  <>
    {w.deletedTopics?.map((topic) => (
      <DeletedTopic key={topic.topic} of={topic} isPartial={!!lacks(w)} />
    ))}
  </>
);

/** Lists the groups and the partitions of which the verdict names only the first. */
function Affected(w: api.Whatif) {
  const harms = [...w.outages, ...(w.durabilityLosses ?? [])].filter((harm) => harm.partitions.count);
  return (
    <>
      <DeletedTopics {...w} />
      {harms.length > 0 && (
        <div class="card folds">
          <Fold title="Affected partitions">
            {() => (
              <Table
                label="Affected partitions"
                rows={harms}
                columns={{
                  Problem: (harm) => shown(harm.summary ?? spaced(harm.kind)),
                  Partitions: (harm) => <Places {...harm.partitions} />,
                }}
              />
            )}
          </Fold>
        </div>
      )}
    </>
  );
}

function DeletedTopic({ of: { topic, groups, truncated, problem }, isPartial }: { of: api.DeletedTopic; isPartial: boolean }) {
  const destroys = groups.some((g) => g.messages);
  const mayDestroy = isPartial || !!problem || groups.some((g) => g.messages === null);
  const harmless = groups.length
    ? `The groups that use topic ${topic} have consumed all of its messages.`
    : `No group subscribes to topic ${topic} or has offsets in it. Consumers without a group are not visible.`;
  const harmful = `Deleting topic ${topic} ${destroys ? "destroys" : "may destroy"} unconsumed messages.`;
  return (
    <div class={`notice ${destroys ? "bad" : mayDestroy ? "warn" : "plain"}`}>
      <p>
        <strong>{shown(destroys || mayDestroy ? harmful : harmless)}</strong>
      </p>
      {groups.map((g) => (
        <p key={g.group}>
          <GroupLink id={g.group} />: {shown(unconsumed(g))}
          {!g.subscribes && <small> (no member subscribes to the topic)</small>}
        </p>
      ))}
      {truncated && <p>More groups use the topic.</p>}
      {problem && <p>Groups may be missing, because {shown(problem)}.</p>}
    </div>
  );
}

function unconsumed({ messages, problem }: api.UnconsumedMessages): string {
  if (messages === null) return `not known: ${problem}`;
  if (problem) return `at least ${count(messages, "message")}: ${problem}`;
  return messages ? count(messages, "message") : "no lag";
}

function Groups(w: api.Whatif) {
  const { groups, examined, assumed } = w;
  const byFate = Map.groupBy(groups, (p) => fates.find((fate) => fate.has(p)));
  const rows = fates.flatMap((fate) => (byFate.get(fate) ?? []).map((p) => ({ ...p, fate })));
  const sums = fates.slice(0, -1).flatMap((fate) => (byFate.has(fate) ? `${number(byFate.get(fate)?.length)} ${fate.words}` : []));
  return (
    <Card
      title={`Rebalance cost: of ${count(
        examined.reduce((sum, e) => sum + e.groups, 0),
        lacks(w) ? "known group" : "group",
      )}, ${sums.join(", ") || "none will rebalance"}`}
    >
      <Lines of={w.safety?.costs ?? []} />
      <Table
        label="Predictions"
        rows={rows}
        empty="No rebalance is predicted."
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
          Reason: (p) => <Lines of={p.advice ? [...p.why, `instead: ${p.advice}`] : p.why} />,
        }}
      />
      {assumed && <p class="dim">{shown(assumed)}</p>}
    </Card>
  );
}

const howOften = ({ min, max }: api.Bumps) => (max < 2 ? "" : min === max ? `${max} times` : `${min} to ${max} times`);

function Moves({ moves: m, members, type, bump, ends }: api.Prediction) {
  if (!m) return <span class="dim">{bump === "no" || ends ? "–" : "not known"}</span>;
  const text = `${m.moved} of ${count(m.partitions, type === "streams" ? "task" : "partition")}; ${m.stoppedMembers} of ${count(members, "member pauses", "members pause")}`;
  const said = (m.moved || m.stoppedMembers ? text : "none") + (type === "classic" ? " (likely)" : "");
  if (!m.list.length) return <>{said}</>;
  return (
    <details>
      <summary>{said}</summary>
      <Lines of={m.list.map((one) => `${one.topic}-${one.partition}: ${one.from} → ${one.to}`)} />
    </details>
  );
}
