import { useMemo } from "preact/hooks";
import { here, param } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Answered, Badge, GroupLink, grows, Health, Labels, labelsOf, lacks, Search, State, searchedWords, TimeLag, Title } from "../parts";
import { ask, askAll } from "../server";
import { Sparkline } from "../sparkline";
import { Table } from "../table";
import { count, hour, kindName, minute, notableVerdicts, number, second, shown, spaced } from "../words";

const ages = { "over 10 s": 10 * second, "over 1 min": minute, "over 10 min": 10 * minute, "over 1 h": hour };

/** For each URL parameter that filters the list, the values that match a group. The search box finds the same values. */
const filters: Record<string, (g: api.Summary) => string[]> = {
  type: (g) => [g.type],
  protocol: (g) => [g.protocolType, g.assignor].flatMap((word) => word || []),
  state: (g) => [g.state],
  verdict: (g) => [g.verdict],
  lag: (g) => Object.entries(ages).flatMap(([word, ms]) => ((g.lag?.ageMs ?? 0) > ms ? word : [])),
  trend: (g) => (g.lag ? [grows(g.lag) ? "grows" : spaced(g.lag.state)] : []),
  severity: (g) => (g.problem ? [g.problem.severity] : []),
  label: labelsOf,
};

const urgency = (g: api.Summary) => (g.problem?.severity === "critical" ? 0 : g.problem ? 1 : 2);

/** Each word must be a part of a name, or a whole value such as stale or critical. */
function matches(g: api.Summary, words: string[]): boolean {
  const kind = g.problem?.kind ?? "";
  const names = [g.group, ...(g.keywords ?? []), ...labelsOf(g), spaced(kind), kindName(kind)].map((name) => name.toLowerCase());
  const values = () => [g.health, g.lag?.state, ...Object.values(filters).flatMap((valuesOf) => valuesOf(g))];
  return words.every((word) => names.some((name) => name.includes(word)) || values().some((value) => value?.toLowerCase() === word));
}

function selected(groups: api.Summary[]): api.Summary[] {
  const words = searchedWords();
  let rest = words.length ? groups.filter((g) => matches(g, words)) : groups;
  for (const [name, valuesOf] of Object.entries(filters)) {
    const wanted = param(name)?.split(",");
    if (wanted) rest = rest.filter((g) => valuesOf(g).some((value) => wanted.includes(value)));
  }
  // Ignore the lag of groups that are keeping up. It changes constantly, and would make the rows jump.
  const age = ({ lag }: api.Summary) => (lag && lag.state !== "keepsUp" && !lag.dormant ? (lag.ageMs ?? 0) : 0);
  const waiting = (g: api.Summary) => (g.problem ? (g.lag?.messages ?? 0) : 0);
  return rest.toSorted((a, b) => urgency(a) - urgency(b) || waiting(b) - waiting(a) || age(b) - age(a));
}

export const useSummaries = () => useAnswer([], () => askAll<api.Groups>("summaries"));

const screenRows = 30;

/** Returns enough groups to fill the screen long before a large cluster has loaded. Those with a problem come first. */
async function firstScreen(): Promise<api.Groups> {
  const page = (severity?: string) => ask<api.Groups>("summaries", { severity, trend: "true", limit: screenRows });
  const [problems, first] = await Promise.all([page("critical,warning"), page()]);
  return first.next ? { ...first, groups: [...problems.groups, ...first.groups.filter((g) => !g.problem)].slice(0, screenRows) } : first;
}

export function Groups() {
  const [first, keywords] = [useAnswer([], firstScreen, "once"), param("q") && "true"];
  const all = useAnswer([keywords, first.current], async () =>
    first.current ? askAll<api.Groups>("summaries", { keywords, trend: "true" }) : undefined,
  );
  return (
    <>
      <Title text="Groups" />
      <div class="controls">
        <Search label="Find a group, topic, client, host, label or state" />
        {Object.keys(filters).map(
          (name) =>
            param(name) && (
              <a key={name} class="badge plain" href={here({ [name]: undefined })} aria-label={`Remove the filter ${name}: ${param(name)}`}>
                {name}: {shown(param(name) ?? "")} ×
              </a>
            ),
        )}
      </div>
      <Answered answer={{ ...all, value: all.value ?? (all.error ? undefined : first.value) }}>
        {(list) => <List list={list} isLoading={Boolean(list.next) || (Boolean(keywords) && !all.current)} />}
      </Answered>
    </>
  );
}

function List({ list, isLoading }: { list: api.Groups; isLoading: boolean }) {
  const [{ groups }, lastKnown] = [list, Boolean(list.notCurrent)];
  const question = JSON.stringify(["q", ...Object.keys(filters)].map(param));
  const rows = useMemo(() => selected(groups), [groups, question]);
  if (!groups.length && lacks(list)) return <p class="dim">No known groups.</p>;
  return (
    <div class="card">
      <p class="dim" role="status">
        {isLoading
          ? "Loading the other groups…"
          : `${number(rows.length)} of ${count(groups.length, "group")}, with problems and lag first.`}
      </p>
      <Table
        label="Groups"
        rows={rows}
        empty={isLoading ? "" : "No group matches."}
        keys={{
          Health: (g) => `${urgency(g)} ${g.health}`,
          "Last 15 min": (g) => Math.max(0, ...(g.trend ?? [])),
          "Time lag": (g) => g.lag?.ageMs ?? -1,
        }}
        numeric={["Lag", "Time lag", "Members", "Coordinator"]}
        onPhone={["Group", "Health", "Time lag"]}
        columns={{
          Group: (g) => (
            <>
              <GroupLink id={g.group} /> {g.ignored && <Badge>ignored</Badge>}
            </>
          ),
          Health: (g) => <Health {...g} lastKnown={lastKnown} quiet />,
          "Last 15 min": (g) => <Sparkline peaks={g.trend} keepsUp={g.lag?.state === "keepsUp"} />,
          Lag: (g) => (g.lag?.messages === null ? "not known" : `${g.lag?.unknownPartitions ? "≥ " : ""}${number(g.lag?.messages)}`),
          "Time lag": (g) => <TimeLag of={g.lag} />,
          Members: (g) => (g.polled?.membersProblem ? "not known" : number(g.members)),
          Coordinator: (g) => g.coordinator ?? (list.notCurrent || g.polled ? "not known" : "none"),
          Type: (g) => <span class="dim">{g.type}</span>,
          State: (g) => (
            <>
              <State of={g.state} lastKnown={lastKnown} /> {notableVerdicts.includes(g.verdict) && <Badge>{g.verdict} hash</Badge>}
            </>
          ),
          ...(groups.some((g) => g.labels) && { Labels: (g: api.Summary) => <Labels of={g} /> }),
        }}
      />
    </div>
  );
}
