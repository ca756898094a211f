// Whether anything is wrong: the first part of the start page.
import type { ComponentChildren } from "preact";
import { href } from "../address";
import { answerIn, Reasons, StateBadge } from "../answer";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Badge, GroupLink, Labels, lacks, severityTone, TimeLag, unsubscribedLag } from "../parts";
import { ask, explain, literal } from "../server";
import { Sparkline } from "../sparkline";
import { explains, subjectHref, subjectName } from "../subject";
import { count, number, prose, shown } from "../words";
import { useRecordedPods, useShownAnswer } from "./application";
import { FindingBadge, isClusterCurrent } from "./cluster";

/** The number of group problems that are shown with their answer. Each takes a request. */
const most = 3;

const sharesCause = (a: api.GroupFinding, b: api.GroupFinding) =>
  Boolean(a.differential?.sharedId) && a.differential?.sharedId === b.differential?.sharedId;

/** Reports whether two groups have the same cause or the same diagnosis, so that one answer stands for both. */
const isAlike = (a: api.GroupFinding, b: api.GroupFinding) =>
  a === b || (!a.cohort && !b.cohort && (sharesCause(a, b) || diagnosisOf(a) === diagnosisOf(b)));

/** A finding without a differential diagnosis has its reason only in its text, so it resembles no other. */
const diagnosisOf = ({ group, kind, severity, place, differential: d }: api.GroupFinding) =>
  JSON.stringify(d ? [kind, severity, place, d.cause, d.cause ? group : d.suspects] : group);

/** Returns the groups that need attention, without those whose problem is the impact of one of the causes. */
function ownProblems(all: api.Attention | undefined, causes: api.Finding[]): api.Attention | undefined {
  const groups = all?.groups.filter((f) => !causes.some((cause) => explains(cause, f))) ?? [];
  if (!all || groups.length === all.groups.length) return all;
  const explained = all.groups.filter((f) => !groups.includes(f));
  const count = Math.max(all.count - Math.max(all.explained ?? 0, explained.length), groups.length);
  if (!count) return undefined;
  if (count !== all.count - explained.length) return { count, groups }; // the severities of unlisted groups are not known
  const without = (severity: "critical" | "warning") => (all[severity] ?? 0) - explained.filter((f) => f.severity === severity).length;
  return { count, groups, critical: without("critical"), warning: without("warning") };
}

function headingOf(hasCauses: boolean, groups = 0): string {
  if (hasCauses) return groups ? `The cluster and ${count(groups, "group")} need attention` : "The cluster needs attention";
  return `${count(groups, "group")} ${groups === 1 ? "needs" : "need"} attention`;
}

export function Problems({ status, failed }: { status: api.Status; failed: boolean }) {
  const causes = status.findings?.filter((f) => f.severity !== "info") ?? [];
  const attention = ownProblems(status.attention, causes);
  const all = attention?.groups ?? [];
  const groups = all.filter((f, i) => all.findIndex((other) => isAlike(f, other)) === i).slice(0, most);
  const others = all.filter((f) => !groups.some((first) => isAlike(f, first)));
  // A regular expression selects the groups, so it must not grow with their names.
  const names = groups.map((f) => literal(f.group.slice(0, 100)));
  const { value: trends } = useAnswer([names], async () =>
    names.length
      ? ask<api.Groups>("summaries", { match: `^(${names.join("|")})`, severity: "critical,warning", trend: "true" })
      : undefined,
  );
  if (!causes.length && !attention) return <Calm status={status} failed={failed} />;
  return (
    <section class="card problems" aria-labelledby="problems">
      <div class="title">
        <h2 id="problems">{headingOf(causes.length > 0, attention?.count)}</h2>
        {attention && attention.count > most && <Severities {...attention} />}
        <Waiting {...status} />
        <a href={href("evidence")}>View the evidence</a>
      </div>
      <ol>
        {[...causes, ...groups]
          .toSorted((a, b) => Number(b.severity === "critical") - Number(a.severity === "critical"))
          .map((f: api.Finding | api.GroupFinding) =>
            "group" in f ? (
              <Problem
                key={f.group}
                finding={f}
                status={status}
                summary={trends?.groups.find((g) => g.group === f.group)}
                alike={all.filter((other) => other !== f && isAlike(f, other))}
              />
            ) : (
              <ClusterProblem key={JSON.stringify([f.subject, f.kind])} finding={f} status={status} failed={failed} />
            ),
          )}
      </ol>
      {attention && attention.count > groups.length && (
        <Named groups={others}>
          <a href={href("groups", { severity: "critical,warning" })}>View all {number(status.attention?.count)}</a>
        </Named>
      )}
    </section>
  );
}

/** Returns why the absence of problems proves nothing, or "". A stall shows only in the lag. */
function doubtAbout(status: api.Status, failed: boolean): string {
  if (failed || lacks(status) || !status.health) return "the data is incomplete or not current";
  if (status.access?.hidden) return `ACLs may hide ${status.access.hidden.join(" and ")}`;
  if (!status.lag) return "consumer lag is not tracked";
  const { incomplete, problem } = status.lag;
  return incomplete ? `the lag of ${count(incomplete, "group")} is not known${problem ? `: ${problem}` : ""}` : "";
}

function Calm({ status, failed }: { status: api.Status; failed: boolean }) {
  const doubt = doubtAbout(status, failed);
  return (
    <div class="card calm-line">
      <StateBadge state={doubt ? "unknown" : "noProblemSeen"} />
      <p>{doubt ? `No problem is known, but ${shown(doubt)}.` : "No group or broker needs attention."}</p>
      <Waiting {...status} />
      {Boolean(status.risks) && <a href={href("risks")}>View {count(status.risks ?? 0, "risk")}</a>}
    </div>
  );
}

function ClusterProblem({ finding: f, status, failed }: { finding: api.Finding; status: api.Status; failed: boolean }) {
  const answer = answerIn(f.document);
  // The finding names only groups with members, but it can also explain why a group has none.
  const explained = status.attention?.groups.filter((g) => explains(f, g)).map((g) => g.group) ?? [];
  const groups = [...new Set([...explained.sort(), ...(f.affectedGroups?.groups ?? [])])];
  return (
    <li>
      <div class="subject">
        <div class="title">
          <FindingBadge severity={f.severity} current={isClusterCurrent(status, failed)} /> <a href={subjectHref(f)}>{subjectName(f)}</a>
        </div>
      </div>
      <div class="stack">
        <p class="sentence">{prose(answer?.headline ?? `${f.summary}.`)}</p>
        <Reasons parts={answer?.parts} affected={{ groups, more: f.affectedGroups?.more }} />
      </div>
    </li>
  );
}

interface GroupProblem {
  finding: api.GroupFinding;
  status: api.Status;
  summary?: api.Summary;
  /** The other groups for which the answer stands. */
  alike: api.GroupFinding[];
}

/** The parts of an answer for which the list has room. */
const briefParts = ["Where", "Why", "Log", "Next", "Pods"];

function Problem({ finding: f, status, summary, alike }: GroupProblem) {
  const { value } = useAnswer([f.group], () => explain(f.group));
  const unsubscribed = unsubscribedLag(f);
  const recorded = useRecordedPods(f.group, f.differential?.cause === null, status);
  useShownAnswer(f.group, recorded);
  const answer = answerIn(recorded ?? (value?.answer?.kind ? value.document : undefined));
  const parts = answer?.parts?.filter((p) => briefParts.includes(p.label ?? ""));
  const victims = alike.some((other) => sharesCause(f, other)) ? [f, ...alike].map((one) => one.group) : [];
  return (
    <li>
      <div class="subject">
        <div class="title">
          <StateBadge state={f.severity} /> <GroupLink id={f.group} /> <Labels of={f} />
        </div>
        {unsubscribed && <span class="dim">{unsubscribed}</span>}
        {!unsubscribed && summary?.lag?.messages != null && (
          <div class="trend">
            <Sparkline peaks={summary.trend} />
            <span class="dim">
              {summary.lag.unknownPartitions ? "≥ " : ""}
              {count(summary.lag.messages, "message")} · <TimeLag of={summary.lag} />
            </span>
          </div>
        )}
      </div>
      <div class="stack">
        {f.cohort && <p class="sentence">{shown(`${f.cohort.summary} For example:`)}</p>}
        <p class="sentence">{prose(answer?.headline ?? `${f.summary}.`)}</p>
        <Reasons parts={parts} affected={{ groups: victims }} />
        {alike.length > 0 && !victims.length && (
          <Named groups={alike} label="Same diagnosis:">
            {alike.length > namedAtMost && <span class="dim">and more</span>}
          </Named>
        )}
      </div>
    </li>
  );
}

const namedAtMost = 8;

const Severities = ({ critical = 0, warning = 0 }: api.Attention) => (
  <>
    {critical > 0 && <Badge tone="bad">{number(critical)} critical</Badge>}
    {warning > 0 && <Badge tone="warn">{count(warning, "warning")}</Badge>}
  </>
);

/** Names some groups. */
function Named({ groups, label, children }: { groups: api.GroupFinding[]; label?: string; children: ComponentChildren }) {
  return (
    <p class="others">
      {label && <span class="dim">{label}</span>}
      {groups.slice(0, namedAtMost).map((f) => (
        <span key={f.group}>
          <i class={`dot ${severityTone(f.severity)}`} role="img" aria-label={f.severity} /> <GroupLink id={f.group} />
        </span>
      ))}
      {children}
    </p>
  );
}

/** Counts classic groups that are rebalancing. The log records their rebalances only on completion, so no lane shows them yet. */
function Waiting({ groups, peers }: api.Status) {
  const badge = (state: string) => {
    const n = [groups, ...peers].reduce((sum, one) => sum + (one.counts.states[state] ?? 0), 0);
    return (
      n > 0 && (
        <a key={state} href={href("groups", { state })} class="badge warn">
          {count(n, "classic group")} in {state}
        </a>
      )
    );
  };
  return <>{["PreparingRebalance", "CompletingRebalance"].map(badge)}</>;
}
