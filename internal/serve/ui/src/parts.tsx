// Components shared by several views.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { amend, href, param } from "./address";
import type * as api from "./api";
import { useRemembered } from "./history";
import type { Answer } from "./live";
import { describeFailure, isOutage, Refusal } from "./server";
import { count, dated, kindName, lagState, named, number, prose, second, shown, span } from "./words";

export type Tone = "good" | "warn" | "bad" | "plain";

export const Badge = (p: { tone?: Tone; children: ComponentChildren }) => <span class={`badge ${p.tone ?? "plain"}`}>{p.children}</span>;
export const severityTone = (severity?: string): Tone => (severity === "critical" ? "bad" : severity === "warning" ? "warn" : "plain");
/** Returns a group's labels as NAME=VALUE. */
export const labelsOf = (g: { labels?: Record<string, string> }) =>
  Object.entries(g.labels ?? {}).map(([name, value]) => `${name}=${value}`);
/** Shows a group's labels, each as a link to the groups that have it. */
export const Labels = ({ of }: { of: { labels?: Record<string, string> } }) => (
  <>
    {labelsOf(of).map((label) => (
      <a key={label} href={href("groups", { label })} class="badge plain label">
        {shown(label)}
      </a>
    ))}
  </>
);
export const GroupLink = ({ id }: { id: string }) => <a href={href("group", { id })}>{named(id)}</a>;
export const BrokerLink = ({ id }: { id: number }) => <a href={href("broker", { id })}>broker {id}</a>;
export const TopicLink = ({ name }: { name: string }) => <a href={href("topic", { name })}>{named(name)}</a>;

/** Names the listed partitions, each as a link to its topic. */
export const Places = ({ count: total, first }: api.PartitionCount) => (
  <span>
    {first.map((p, n) => (
      <span key={n}>
        {n > 0 && ", "}
        <a href={href("topic", { name: p.topic })}>
          {shown(p.topic)}-{p.partition}
        </a>
      </span>
    ))}
    {total > first.length && ` and ${count(total - first.length, "other")}`}
  </span>
);

/** Keeps a line break after a hyphen from splitting a flag or the name of a script. */
const withWholeFlags = (text: string) =>
  text.split(/((?<= )--[a-z-]{1,30}|\bkafka-[a-z-]{1,30}\.sh)/).map((part, n) =>
    n % 2 ? (
      <span key={n} class="unbroken">
        {part}
      </span>
    ) : (
      part
    ),
  );

export const Lines = ({ of }: { of: string[] }) => (
  <>
    {of.map((line) => (
      <p key={line}>{withWholeFlags(prose(line))}</p>
    ))}
  </>
);

export function Title(p: { text: string; hidden?: boolean; children?: ComponentChildren }) {
  useEffect(() => {
    document.title = `${p.text} · kraftside`;
  }, [p.text]);
  return (
    <div class={p.hidden ? "unseen" : "title"}>
      <h1>{p.text}</h1>
      {p.children}
    </div>
  );
}

export const Card = (p: { title: string; children: ComponentChildren }) => (
  <section class="card">
    <h2>{p.title}</h2>
    {p.children}
  </section>
);

/** A folded section. Its content is rendered only while it is open. */
export function Fold(p: { title: string; count?: number; open?: boolean; children: () => ComponentChildren }) {
  const [isOpen, setOpen] = useRemembered(`fold ${p.title}`, p.open);
  return (
    <details class="fold" open={isOpen} onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>
        <h2>{p.title}</h2> {p.count !== undefined && <span class="dim">{number(p.count)}</span>}
      </summary>
      {isOpen && <div class="stack">{p.children()}</div>}
    </details>
  );
}

export type Completeness = Pick<api.Groups, "missing" | "loading" | "notCurrent">;

const incomplete = (has: Partial<Completeness>) => Boolean(has.missing?.length || has.loading?.length);

/** Whether something may exist that a response does not show. */
export const lacks = (has: Partial<Completeness>) => incomplete(has) || Boolean(has.notCurrent?.length);

export const withoutMetadata = (has: Partial<Completeness>) =>
  Boolean(has.notCurrent?.some((n) => n.log === "metadata" && n.state === "unknown"));

/** The banner above every view while the data is not known yet or not current. */
export function NotCurrent({ notCurrent = [] }: Partial<Completeness>) {
  if (!notCurrent.length) return null;
  const since = notCurrent.flatMap((n) => n.since ?? []).sort()[0];
  const headline = withoutMetadata({ notCurrent })
    ? "The cluster metadata is not known yet."
    : notCurrent.some((n) => n.state === "unknown")
      ? "Not all groups are known yet."
      : `Not current: this is the last known state${since ? `, from ${dated(since)}` : ""}.`;
  // A sidecar's later reasons are usually the effects of its first.
  const isOwnProblem = [...Map.groupBy(notCurrent, (n) => n.broker).values()].every(([first]) => first?.ownProblem);
  const reasons = new Set(notCurrent.map((n) => `${n.what}; ${n.do}`));
  return (
    <div class="notice bad" role="alert">
      <p>
        <strong>{headline}</strong> <a href={href("sidecars")}>View instance status</a>
      </p>
      <Lines of={[...reasons].slice(0, 2)} />
      {isOwnProblem && (
        <p>
          <strong>This is kraftside's own problem, not a sign of a Kafka outage.</strong>
        </p>
      )}
    </div>
  );
}

/** Renders a response, preceded by a notice if it was refused or is incomplete. An outage has its own banner. */
export function Answered<T extends Partial<Completeness>>(p: { answer: Answer<T>; children: (value: T) => ComponentChildren }) {
  const { value, error } = p.answer;
  return (
    <>
      {error instanceof Refusal && !isOutage(error) && (
        <>
          <p class="notice bad" role="alert">
            {describeFailure(error)}.
          </p>
          <Lines of={error.details} />
        </>
      )}
      {value && incomplete(value) && <Lacking {...value} />}
      {value
        ? p.children(value)
        : !error && (
            <p role="status" class="dim">
              Loading…
            </p>
          )}
    </>
  );
}

function Lacking({ missing = [], loading = [] }: Partial<Completeness>) {
  const lines = missing.map((m) => (m.broker < 0 ? m.error : `broker ${m.broker}: ${m.error}`));
  if (loading.length) lines.unshift(`${count(loading.length, "partition")} of __consumer_offsets still loading`);
  return (
    <div class="notice warn" role="status">
      <p>
        <strong>Incomplete: some {missing.some((m) => m.hidden) ? "outages or groups" : "groups"} may be missing.</strong>{" "}
        <a href={href("sidecars")}>View instance status</a>
      </p>
      <Lines of={lines.slice(0, 3)} />
    </div>
  );
}

/** Returns the words in the search box, in lowercase. */
export const searchedWords = () => param("q")?.toLowerCase().match(/\S+/g) ?? [];

/** A search box bound to the URL parameter q. Updates are debounced because they may trigger a request. */
export function Search({ label }: { label: string }) {
  const [typed, setTyped] = useState<string>();
  useEffect(() => {
    if (typed === undefined) return;
    const timer = setTimeout(() => {
      amend({ q: typed || undefined, after: undefined });
      setTyped(undefined);
    }, 200);
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={typed ?? param("q") ?? ""}
      onInput={(e) => setTyped(e.currentTarget.value)}
    />
  );
}

/** A group's one colored label. Kafka's state and the hash verdict are details, because both are fine for a stuck group. */
export function Health(p: { health?: string; problem?: api.Finding; lastKnown?: boolean; quiet?: boolean }) {
  const health = p.problem?.severity ?? p.health ?? "unknown";
  const text = p.problem ? `${health}: ${kindName(p.problem.kind)}` : health;
  if (p.quiet && !p.problem && !p.lastKnown) return <span class="dim">{shown(text)}</span>;
  return p.lastKnown && health !== "unknown" ? (
    <Badge>{shown(text)} (last known)</Badge>
  ) : (
    <Badge tone={health === "healthy" ? "good" : severityTone(health)}>{shown(text)}</Badge>
  );
}

export const State = ({ of, lastKnown }: { of: string; lastKnown?: boolean }) => (
  <span class="dim">
    {of}
    {lastKnown && " (last known)"}
  </span>
);

export const grows = (lag?: api.Lag) => lag?.state === "fallingBehind" || lag?.state === "stalled";

type AnyLag = api.Lag & { unknownPartitions?: number };

export function timeLag(of?: AnyLag): string {
  if (!of) return "–";
  if (of.ageMs === null) return "not known";
  const age = of.ageMs < second ? "0 s" : span(Math.round(of.ageMs / second) * second);
  return `${of.maxAgeMs === null || of.unknownPartitions ? "≥ " : ""}${age}`;
}

export const TimeLag = ({ of }: { of?: AnyLag }) => <>{timeLag(of)}</>;

/** Counts the messages of a finding about a topic without a subscriber, which the group's lag may omit. It returns "" for other findings. */
export function unsubscribedLag(f?: Pick<api.Finding, "kind" | "messages">): string {
  if (f?.kind !== "topicUnsubscribed" || !f.messages) return "";
  return `${f.messages.bound === "exact" ? "" : "≥ "}${count(f.messages.value, "message")}`;
}

/** Shows how a lag develops. Only a finding has a severity, so the state has no color. */
export const Progress = ({ of }: { of?: AnyLag }) =>
  of ? (
    <>
      {of.state === "keepsUp" ? <span class="dim">keeping up</span> : <strong>{lagState(of.state)}</strong>}{" "}
      {of.lost && <Badge tone="bad">{number(of.lost)} deleted</Badge>} {of.ahead && <Badge tone="warn">ahead of the log end offset</Badge>}
    </>
  ) : null;

export const Lag = ({ of }: { of?: AnyLag }) =>
  of?.messages == null ? (
    <span class="dim">{timeLag(of)}</span>
  ) : (
    <span>
      {timeLag(of)}{" "}
      <span class="dim">
        · {of.unknownPartitions ? "≥ " : ""}
        {count(of.messages, "message")}
      </span>{" "}
      {of.state !== "keepsUp" && <Progress of={of} />}
    </span>
  );
