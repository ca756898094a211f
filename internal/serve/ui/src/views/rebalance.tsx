import { href, param } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Answered, Badge, Card, Lines, Title, TopicLink } from "../parts";
import { explain } from "../server";
import { Table } from "../table";
import { clock, count, dated, minute, named, prose, shown, span, stamp } from "../words";
import { Gantt, Moves } from "./members";

export function Rebalance() {
  const [group, id, epoch] = [param("group") ?? "", param("id"), param("epoch")];
  const answer = useAnswer([group, id, epoch], async () => {
    const e = await explain(group, id, epoch);
    // Unless the request names a rebalance, the headline is about the group's health.
    return id || epoch || !e.rebalance ? e : explain(group, e.rebalance.id);
  });
  const r = answer.value?.rebalance;
  return (
    <>
      <Title text={`Rebalance of ${named(group)}`}>{r && <Standing {...r} />}</Title>
      <Answered answer={answer}>{(e) => (r ? <Explained {...e} r={r} /> : <p>No known rebalances for this group.</p>)}</Answered>
    </>
  );
}

const epochWord = (type: string) => (type === "classic" ? "generation" : "epoch");

/** Names an epoch or generation. Polling does not reveal the generation of a classic group. */
export const epochText = (type: string, epoch: number) => (epoch < 0 ? `new ${epochWord(type)}` : `${epochWord(type)} ${epoch}`);

const Standing = (r: api.Rebalance) => (
  <>
    <Badge>{epochText(r.type, r.epoch)}</Badge>
    <Badge>{r.polled ? `polled, between ${dated(r.polled.from)} and ${dated(r.polled.until)}` : dated(r.startedAt)}</Badge>
    {r.durationMs !== null && (
      <Badge>
        took {r.durationPartial && "at least "}
        {span(r.durationMs)}
      </Badge>
    )}
    {r.recordsMissing && <Badge tone="warn">records missing</Badge>}
    {r.supersededBy !== null
      ? !r.recordsMissing && (
          <Badge>
            superseded by {epochWord(r.type)} {r.supersededBy}
          </Badge>
        )
      : !r.completedAt && <Badge tone="warn">in progress</Badge>}
  </>
);

function Explained({ r, words, episode, traceUrl, now }: api.Explanation & { r: api.Rebalance }) {
  const at = Date.parse(r.startedAt);
  return (
    <>
      <p class="sentence">{prose(words.sentence)}</p>
      <p class="wrap">
        <a href={href("group", { id: r.group })}>View group</a>
        <a href={href("", { from: at - 2 * minute, to: at + minute })}>View on the timeline</a>
        {traceUrl ? (
          <a href={traceUrl} rel="noreferrer">
            View trace
          </a>
        ) : (
          r.traceId && (
            <span class="dim">
              trace <code>{r.traceId}</code>
            </span>
          )
        )}
      </p>
      <Why {...r} />
      <Card title="Members">
        <Gantt r={r} now={now} />
        {!r.completedAt && <Lines of={words.members} />}
      </Card>
      <div class="cards">
        <Card title="Assignment changes">
          <Moves {...r} />
        </Card>
        {words.cost.length > 0 && (
          <Card title="Cost">
            <Lines of={words.cost} />
          </Card>
        )}
        {r.hash && <Hash {...r.hash} />}
      </div>
      {episode && episode.steps.length > 1 && <Steps {...episode} r={r} />}
    </>
  );
}

function Why({ causes, moreCauses, settled }: api.Rebalance) {
  const racks = (all: string[], others: string[]) => (
    <div class="chips">
      {all.length
        ? all.map((rack, i) => (
            <span key={i} class={others.includes(rack) ? "chip" : "chip changed"}>
              {named(rack)}
            </span>
          ))
        : "none"}
    </div>
  );
  return (
    <Card title="Causes">
      {!settled && <p>Not known yet: waiting for the metadata log.</p>}
      {[...Map.groupBy(causes, changeKey).values()].map(
        (alike) =>
          alike[0] && (
            <div class="cause" key={causes.indexOf(alike[0])}>
              <Cause {...alike[0]} evidence={alike.flatMap((c) => c.evidence)} />
              {alike[0].field === "racks" && (
                <Table
                  label="Replica racks by partition"
                  rows={alike}
                  columns={{
                    Partition: (c) => (
                      <>
                        <TopicLink name={c.topic ?? ""} />-{c.partition}
                      </>
                    ),
                    "Racks before": (c) => racks(c.before, c.after),
                    "Racks after": (c) => racks(c.after, c.before),
                  }}
                />
              )}
            </div>
          ),
      )}
      {moreCauses && <p>And {count(moreCauses, "more cause")}.</p>}
    </Card>
  );
}

const Cause = (c: api.Cause) => (
  <div>
    <p>
      <strong>{shown(c.summary)}</strong> <Badge>{c.confidence}</Badge>
    </p>
    {c.reason && <p>{prose(c.reason)}</p>}
    {c.kind !== "metadata" && c.before.length + c.after.length > 0 && (
      <p>{shown(`${c.before.join(" ") || "none"} → ${c.after.join(" ") || "none"}`)}</p>
    )}
    <Records of={c.evidence} />
    {c.trigger && (
      <>
        <p>Triggered when {shown(c.trigger.summary)}</p>
        <Records of={c.trigger.evidence} />
      </>
    )}
    {c.advice && <Advice text={c.advice} />}
  </div>
);

const Advice = ({ text }: { text: string }) => (
  <p class="notice plain">
    <strong>Recommendation:</strong> {shown(text)}
  </p>
);

function Records({ of }: { of: api.Evidence[] }) {
  const source = (e: api.Evidence) => (e.log === "broker" ? ["broker log"] : [e.record, `${e.log} offset ${e.offset}`]);
  const line = (e: api.Evidence) =>
    (e.polled
      ? [`polled, between ${stamp(e.polled.from)} and ${stamp(e.polled.until)}`, e.detail]
      : [...source(e), e.timestamp && stamp(e.timestamp), e.detail]
    )
      .filter(Boolean)
      .join(" · ");
  return (
    <ul class="records" aria-label="Records">
      {[...new Set(of.map(line))].map((text) => (
        <li key={text}>{shown(text)}</li>
      ))}
    </ul>
  );
}

const Hash = (h: api.HashChange) => (
  <Card title="Metadata hash">
    <dl>
      <dt>before</dt>
      <dd>
        <code>{h.before ?? "none"}</code>
      </dd>
      <dt>after</dt>
      <dd>
        <code>{h.after}</code>
      </dd>
      <dt>computed</dt>
      <dd>
        {h.computed === h.after ? (
          <Badge tone="good">matches</Badge>
        ) : (
          <>
            <code>{h.computed}</code> {h.verdict} {h.reason}
          </>
        )}
      </dd>
    </dl>
  </Card>
);

const Steps = ({ steps, advice, r }: api.Episode & { r: api.Rebalance }) => (
  <Card title="Related rebalances">
    <Table
      label="Steps"
      rows={steps}
      columns={{
        Rebalance: (s) => (
          <a href={href("rebalance", { group: r.group, id: s.id })} aria-current={s.id === r.id}>
            {epochText(r.type, s.epoch)}
          </a>
        ),
        Time: (s) => clock(s.startedAt),
        Cause: (s) => shown(s.cause ?? "not known yet") + (s.confidence === "likely" ? " (likely)" : ""),
      }}
    />
    {advice && <Advice text={advice} />}
  </Card>
);

/**
 * Causes that describe one change to different partitions of a topic get the same key. Metadata evidence with a detail
 * is a broker's registration, and evidence without one is a reassignment of the partition itself.
 */
function changeKey(c: api.Cause, index: number): string {
  if (c.partition === null) return String(index);
  const metadata = c.evidence.filter((e) => e.log === "metadata");
  const registrations = metadata.filter((e) => e.detail !== null).map((e) => e.polled?.until ?? e.offset);
  return JSON.stringify([c.kind, c.topic, registrations, registrations.length < metadata.length]);
}
