// The incidents of all groups, the brokers and the cluster, and the table that a group's view shares.
import { amend, here, href, param } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Answered, Badge, lacks, Search, searchedWords, severityTone, Title } from "../parts";
import { ask, askAll } from "../server";
import { isSameSubject, subjectHref, subjectName, subjectParams } from "../subject";
import { Table } from "../table";
import { count, dated, day, hour, kindName, number, shown, spaced, span } from "../words";

const periods = new Map([
  ["12h", 12 * hour],
  ["24h", day],
  ["7d", 7 * day],
]);

/** Fetches the newest incidents once per minimum severity, so that many warnings cannot displace a critical one. */
async function load(severities: (string | undefined)[], length: number | undefined, after?: string): Promise<api.IncidentList> {
  const now = length && Date.parse((await ask<api.Timeline>("timeline", { last: "1s", match: "^$" })).now);
  const since = now ? new Date(now - length).toISOString() : undefined;
  const lists = await Promise.all(
    severities.map((severity) => ask<api.IncidentList>("incidents", { subjects: "all", severity, since, after, limit: 1000 })),
  );
  return {
    ...(lists[0] as api.IncidentList),
    incidents: [...new Map(lists.flatMap((l) => l.incidents).map((i) => [incidentHref(i), i])).values()],
    next: lists.at(-1)?.next,
  };
}

/** Omits the incidents that are only the effect of another one in the list, as api.WithoutEffects does. */
function withoutEffects(all: api.Incident[]): api.Incident[] {
  const causes = all.filter((i) => i.subject);
  const overlaps = (cause: api.Incident, effect: api.Incident) =>
    Date.parse(cause.start) <= Date.parse(knownUntil(effect)) &&
    (cause.ongoing || Date.parse(cause.end ?? cause.lastSeen) >= Date.parse(effect.start));
  return all.filter((i) => !causes.some((c) => c !== i && isSameSubject(c.subject, i.explainedBy?.subject) && overlaps(c, i)));
}

/** Puts ongoing incidents first, by severity and lag. The others follow by severity and recency. */
export const worstFirst = (a: api.Incident, b: api.Incident) =>
  Number(b.ongoing) - Number(a.ongoing) ||
  a.severity.localeCompare(b.severity) ||
  (a.ongoing ? (b.impact.waitingMessages ?? 0) - (a.impact.waitingMessages ?? 0) : Date.parse(knownUntil(b)) - Date.parse(knownUntil(a))) ||
  a.group.localeCompare(b.group);

/** Returns each group's topics, clients and hosts, which an incident does not record. */
function useKeywords(isWanted: boolean): Map<string, string[]> | undefined {
  return useAnswer([isWanted], async () => {
    const list = isWanted ? await askAll<api.Groups>("summaries", { keywords: "true" }) : undefined;
    return list && new Map(list.groups.map((g) => [g.group, g.keywords ?? []]));
  }).value;
}

export function Incidents() {
  const [severity, last, after] = [param("severity"), param("last"), param("after")];
  const answer = useAnswer([severity, last, after], () =>
    load(severity || after ? [severity] : ["critical", undefined], periods.get(last ?? ""), after),
  );
  const words = searchedWords();
  const keywords = useKeywords(words.length > 0);
  const matches = (i: api.Incident) => {
    const names = [subjectName(i), ...Object.keys(i.finding.partitions ?? {}), ...((!i.subject && keywords?.get(i.group)) || [])];
    const text = [i.group, ...names, i.severity, problemOf(i), i.finding.summary].join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  };
  // Filtering comes first, so that a search for a group also finds the incidents that an outage explains.
  const incidents = withoutEffects(answer.value?.incidents.filter(matches) ?? []);
  return (
    <>
      <Title text="Incidents" />
      <div class="controls">
        <Search label="Find a group, topic or problem" />
        <nav class="buttons" aria-label="Time range">
          {[...periods.keys(), undefined].map((name) => (
            <a key={name} href={here({ last: name, after: undefined })} aria-current={last === name}>
              {name ?? "All"}
            </a>
          ))}
        </nav>
        <button
          type="button"
          aria-pressed={severity === "critical"}
          onClick={() => amend({ severity: severity === "critical" ? undefined : "critical", after: undefined })}
        >
          Critical only
        </button>
      </div>
      <Answered answer={answer}>
        {(list) => (
          <div class="card">
            <Tally incidents={incidents} hasMore={Boolean(list.next)} />
            <IncidentTable
              incidents={incidents}
              subjectColumn={incidents.some((i) => i.subject) ? "Subject" : "Group"}
              empty={
                lacks(list) || list.next || (words.length && !keywords)
                  ? "None known."
                  : words.length || severity || last
                    ? "No incident matches."
                    : "None recorded."
              }
            />
            {list.next && <a href={here({ after: list.next })}>Older incidents</a>}
          </div>
        )}
      </Answered>
    </>
  );
}

const Tally = ({ incidents, hasMore }: { incidents: api.Incident[]; hasMore: boolean }) =>
  incidents.length ? (
    <p class="dim" role="status">
      {hasMore && "At least "}
      {count(incidents.length, "incident")}, {number(incidents.filter((i) => i.ongoing).length)} ongoing.
    </p>
  ) : null;

/** Names an incident's cause if one is known, and otherwise its symptom. */
export const problemOf = (i: api.Incident) => {
  const symptom = kindName(i.finding.kind);
  return shown(
    i.cause && i.cause !== i.finding.kind
      ? `${symptom}: ${spaced(i.cause)}${i.finding.confidence === "certain" ? "" : " (likely)"}`
      : symptom,
  );
};

/** Only an ongoing incident has its severity's color. */
export const Severity = (i: api.Incident) => <Badge tone={i.ongoing ? severityTone(i.severity) : "plain"}>{shown(i.severity)}</Badge>;

export const IncidentTable = (p: { incidents: api.Incident[]; subjectColumn?: string; empty?: string }) => (
  <Table
    label="Incidents"
    rows={p.incidents.toSorted(worstFirst)}
    empty={p.empty}
    numeric={["Duration", "Peak affected lag", "Peak time lag"]}
    onPhone={["Severity", "Group", "Subject", "Problem"]}
    columns={{
      Severity: (i) => <Severity {...i} />,
      ...(p.subjectColumn && { [p.subjectColumn]: (i: api.Incident) => <a href={subjectHref(i)}>{subjectName(i)}</a> }),
      Problem: (i) => (
        <>
          <a href={incidentHref(i)}>{problemOf(i)}</a>
          {i.cohort ? <small>with at least {count(i.cohort.groups - 1, "other group")}</small> : null}
          {i.impact.groups ? <small>affecting {count(i.impact.groups, "group")}</small> : null}
          <small class="phone">
            {[dated(i.start).slice(5, 16), lasted(i), i.ongoing ? "ongoing" : hasEnded(i) && i.outcome].filter(Boolean).join(" · ")}
          </small>
        </>
      ),
      Start: (i) => bounded(i.start, i.startIsBound),
      Outcome: (i) => (i.ongoing ? <strong>ongoing</strong> : hasEnded(i) ? shown(i.outcome ?? "") : "not observed"),
      Duration: (i) => lasted(i) || "–",
      "Peak affected lag": (i) => number(i.impact.waitingMessages || undefined),
      "Peak time lag": (i) => (i.impact.timeLagMs ? span(i.impact.timeLagMs) : "–"),
    }}
  />
);

/** An incident with an unknown outcome was closed without evidence that the problem is over. */
export const hasEnded = (i: api.Incident): i is api.Incident & { end: string } => i.end !== null && i.outcome !== "unknown";

export const knownUntil = (i: api.Incident) => (hasEnded(i) && !i.endIsBound ? i.end : i.lastSeen);

export const incidentHref = (i: api.Incident) => href("incident", { ...subjectParams(i), id: i.id, at: Date.parse(i.start) });

const bounded = (at: string, isBound?: boolean) => `${dated(at)}${isBound ? " or earlier" : ""}`;

/** Formats the observed duration, which is a lower bound unless both the start and the end were observed. */
export function lasted(i: api.Incident): string {
  const end = hasEnded(i) && !i.endIsBound ? i.end : null;
  const ms = Date.parse(end ?? i.lastSeen) - Date.parse(i.start);
  return ms > 0 ? `${(end || i.ongoing) && !i.startIsBound ? "" : "≥ "}${span(ms)}` : "";
}

const outcomes = new Map([
  ["deleted", ", when the group was deleted"],
  ["retired", ", when the consumers were no longer expected to return"],
  ["ignored", ", when a group rule began to ignore the group"],
]);

/** Summarizes in one line when an incident happened. */
export function period(i: api.Incident): string {
  if (i.ongoing) return `ongoing since ${bounded(i.start, i.startIsBound)}`;
  if (!hasEnded(i)) return `last seen ${dated(i.lastSeen)}`;
  if (i.subject?.kind === "broker" && i.outcome === "deleted")
    return `ended ${bounded(i.end, i.endIsBound)}, when the broker was unregistered`;
  return `ended ${bounded(i.end, i.endIsBound)}${outcomes.get(i.outcome ?? "") ?? ""}`;
}
