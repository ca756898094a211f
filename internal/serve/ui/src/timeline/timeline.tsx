import type { ComponentChildren } from "preact";
import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { go, here, href, type Params, param } from "../address";
import type * as api from "../api";
import { CopyReport } from "../copy";
import { useAnswer } from "../live";
import { Answered, Card, Search, searchedWords } from "../parts";
import { ask, exactly } from "../server";
import { subjectName, subjectParams } from "../subject";
import { Table } from "../table";
import { incidentHref, problemOf } from "../views/incidents";
import { count, dated, named, second } from "../words";
import { families, hueOf } from "./causes";
import { Chart, type Content } from "./chart";
import type { Move } from "./gestures";
import { Heat } from "./heat";
import { LagSamples, lagPlots } from "./lag";
import { type Change, changesOf, hasEffect, mostFirst } from "./marks";
import { fixed, following, inAddress, inQuestion, keepingInView, moved, type Period, withoutEmptyStart, zoomed } from "./period";
import type { Plot } from "./plot";
import { effectOf, leave, summaryOf, Tip } from "./tip";

interface Props {
  /** The group to show. If absent, the timeline shows all groups. */
  group?: string;
  /** The broker or the topic to show: its incidents, and the groups that it concerns. */
  subject?: { id: api.Subject; groups: string[]; incidents: api.Incident[] };
  /** The plots of a broker or a topic. A group's plots show its lag. */
  plots?: Plot[];
  /** The period to show unless the URL selects one. */
  around?: Period;
  /** Selects the report to copy. By default it covers the period shown. */
  report?: Params;
  /** The group whose partitions are shown below the chart. */
  partitionsOf?: api.Group;
  /** Renders the content below the chart. */
  children: (timeline: api.Timeline, changes: Change[]) => ComponentChildren;
}

/** A broker or a topic has lanes for only this many groups, so that its plots stay in view. */
const maxSubjectLanes = 5;

export function Timeline(p: Props) {
  const match = p.subject ? exactly(p.subject.groups.slice(0, maxSubjectLanes).sort()) : undefined;
  const question = { ...inQuestion(p.around), group: p.group, match, search: searchedWords().join(" ") || undefined };
  const answer = useAnswer([question], () => ask<api.Timeline>("timeline", question));
  // The whole lag history is small, and panning then needs no request.
  const lag = useAnswer([p.group], async () =>
    p.group === undefined ? undefined : ask<api.LagHistory>("lag", { group: p.group, detail: "true" }),
  ).value;
  const isOverview = p.group === undefined && !p.subject && !question.search;
  const shown = isOverview ? answer.value : undefined;
  const ofCluster = useAnswer([question, Boolean(shown)], async () => shown && incidentsOfCluster(shown)).value;
  return (
    <Answered answer={answer}>
      {(timeline) => <Loaded {...p} lag={lag?.spans.length ? lag : undefined} timeline={timeline} ofCluster={shown && ofCluster} />}
    </Answered>
  );
}

/** Fetches the incidents of brokers, topics and the cluster, because a timeline lists only the groups' incidents. */
async function incidentsOfCluster({ since, until }: api.Timeline): Promise<api.Incident[]> {
  const list = await ask<api.IncidentList>("incidents", { subjects: "others", since, until, limit: 200 });
  return list.incidents;
}

function Loaded(p: Props & Pick<MovableProps, "timeline" | "lag" | "ofCluster">) {
  const { timeline, group, subject, lag, around, report, partitionsOf, children } = p;
  const changes = useMemo(() => changesOf(timeline, subject?.incidents), [timeline, subject?.incidents]);
  const plots = lag ? lagPlots(lag) : (p.plots ?? []);
  const otherGroups = (subject?.groups.length ?? 0) - maxSubjectLanes;
  const [from = NaN, to = NaN] = param("changes")?.split("-").map(Number) ?? [];
  const chosen = useMemo(() => changes.filter((c) => from <= c.from && c.to <= to), [changes, from, to]);
  return (
    <>
      <Movable
        timeline={timeline}
        changes={changes}
        chosen={chosen}
        lag={lag}
        plots={plots}
        ofSubject={subject?.incidents}
        ofCluster={p.ofCluster}
        around={around}
        report={report ?? { ...subjectParams({ group, subject: subject?.id }), since: timeline.since, until: timeline.until }}
        searches={group === undefined && !subject}
        partitionsOf={partitionsOf}
      >
        <Legend timeline={timeline} changes={changes} hasPlots={plots.length > 0} />
        {lag && <LagSamples history={lag} />}
        <Omitted {...timeline} />
        {otherGroups > 0 && <p class="dim">Not shown: {count(otherGroups, "more group")}.</p>}
        <Coverage group={group} from={timeline.since} />
      </Movable>
      <Tip />
      {chosen.length > 0 && <Chosen key={param("changes")} changes={chosen} />}
      {children(timeline, changes)}
    </>
  );
}

type MovableProps = Content &
  Pick<Props, "around" | "partitionsOf"> & { lag?: api.LagHistory; searches: boolean; report: Params; children: ComponentChildren };

/** Only this component re-renders during a pan or zoom. The URL, and therefore the request, updates when the gesture stops. */
function Movable({ searches, around, report, partitionsOf, children, ...p }: MovableProps) {
  const [moving, setMoving] = useState<Period>();
  const period = moving ?? fixed(around && withoutEmptyStart(around, p.timeline, p.lag)) ?? following(p.timeline);
  const shown = useRef({ period, chosen: p.chosen });
  shown.current = { period, chosen: p.chosen };
  const move: Move = useCallback((change) => {
    leave();
    setMoving((last) => {
      const before = last ?? shown.current.period;
      return keepingInView(before, change(before), shown.current.chosen[0]?.from);
    });
  }, []);
  useEffect(() => {
    if (!moving) return;
    const timer = setTimeout(() => {
      go(inAddress(moving));
      setMoving(undefined);
    }, 300);
    return () => clearTimeout(timer);
  }, [moving]);
  return (
    <>
      <div class="controls">
        <Periods around={around} period={period} move={move} />
        {searches && <Search label="Find a group or a topic" />}
        <CopyReport question={report} />
        <span class="dim period">
          {dated(period.from)} to {fixed(around) || moving ? dated(period.to) : "now"}
        </span>
      </div>
      <Chart {...p} period={period} move={move} isSearched={searchedWords().length > 0} />
      <div class="notes">{children}</div>
      {partitionsOf && p.lag?.detail && (
        <Heat group={partitionsOf} detail={p.lag.detail} period={period} now={Date.parse(p.timeline.now)} />
      )}
    </>
  );
}

function Periods({ period, around, move }: { period: Period; around?: Period; move: Move }) {
  const lasting = (last?: string) => here({ last, from: undefined, to: undefined });
  return (
    <>
      <nav class="buttons" aria-label="Time range">
        {["15m", "1h", "6h", "24h", "7d"].map((last) => (
          <a key={last} href={lasting(last)} aria-current={!fixed(around) && param("last") === last}>
            {last}
          </a>
        ))}
        <a href={lasting(fixed(around) ? `${Math.max(60, Math.round((period.to - period.from) / second))}s` : param("last"))}>Now</a>
      </nav>
      <div class="buttons moves" title="Or drag the chart, and zoom with Ctrl+scroll">
        <button type="button" aria-label="Earlier" onClick={() => move((p) => moved(p, -0.5))}>
          ←
        </button>
        <button type="button" aria-label="Zoom out" onClick={() => move((p) => zoomed(p, 2))}>
          −
        </button>
        <button type="button" aria-label="Zoom in" onClick={() => move((p) => zoomed(p, 0.5))}>
          +
        </button>
        <button type="button" aria-label="Later" onClick={() => move((p) => moved(p, 0.5))}>
          →
        </button>
      </div>
    </>
  );
}

/** Explains the marks that the period has. */
function Legend({ timeline: t, changes, hasPlots }: { timeline: api.Timeline; changes: Change[]; hasPlots: boolean }) {
  const hues = useMemo(() => new Set(t.lanes.flatMap((l) => [...l.rebalances, ...l.counts].map((r) => hueOf(r.cause)))), [t]);
  const marks: [unknown, string, string][] = [
    [changes.some(hasEffect), "flag strong", "change behind an incident or a rebalance"],
    [!changes.every(hasEffect), "flag", "other change"],
    [t.incidents?.some((i) => i.severity === "critical"), "band bad", "critical"],
    [t.incidents?.some((i) => i.severity === "warning"), "band warn", "warning"],
    [hasPlots, "gap", "not measured"],
    ...families.map((f): [unknown, string, string] => [hues.has(f.hue), `bar ${f.hue}`, `rebalance: ${f.name}`]),
    [t.lanes[0]?.rebalances.some((r) => !r.until), "bar grey open", "in progress"],
    [t.offsetEvents?.length, "jump", "offset event"],
  ];
  return (
    <p class="legend">
      {marks.map(
        ([exists, mark, name]) =>
          Boolean(exists) && (
            <span key={name}>
              <i class={mark} /> {name}
            </span>
          ),
      )}
      <span id="keys">Pan: drag or ← →. Zoom: Ctrl+scroll, pinch or + −</span>
    </p>
  );
}

function Omitted({ moreLanes, moreChanges, moreOffsetEvents, moreIncidents, countedSince }: api.Timeline) {
  const all = [
    moreLanes && `at least ${count(moreLanes, "less affected group")}`,
    moreIncidents && count(moreIncidents, "less severe or older incident"),
    moreChanges && count(moreChanges, "change"),
    moreOffsetEvents && count(moreOffsetEvents, "older offset event"),
    countedSince && `rebalance counts before ${dated(countedSince)}`,
  ].filter(Boolean);
  return all.length ? <p class="dim">Not shown: {all.join("; ")}. Select a shorter time range, or search for a group.</p> : null;
}

/** Says how far back the history is complete, if it does not cover the period that starts at from. */
function Coverage({ group, from }: { group?: string; from: string }) {
  const { value } = useAnswer([group], () => ask<api.Coverage>("coverage", { group }));
  const times = [value?.rebalancesSince, group === undefined && value?.changesSince];
  const since = Math.max(...times.map((at) => (at ? Date.parse(at) : 0)));
  return since > Date.parse(from) ? <p class="dim">Events before {dated(since)} may be missing from the history.</p> : null;
}

const namedAtMost = 30;

/** The chart may fill the window, so that the card would open out of sight. */
const reveal = (card: HTMLElement | null) => card?.scrollIntoView({ block: "nearest" });

const Chosen = ({ changes }: { changes: Change[] }) => (
  <div ref={reveal} class="chosen">
    <Card title="Selected changes">
      <Table
        label="Selected changes"
        rows={mostFirst(changes)}
        columns={{
          Time: (c) => dated(c.from),
          Change: summaryOf,
          Offset: (c) => (c.offset < 0 ? "polled" : c.offset),
          Effect: (c) => (
            <>
              {c.caused.slice(0, namedAtMost).map(({ incident: i }) => (
                <p key={incidentHref(i)}>
                  <a href={incidentHref(i)}>
                    {subjectName(i)}: {problemOf(i)}
                  </a>
                </p>
              ))}
              {hasEffect(c) ? effectOf(c) : <span class="dim">triggered none of the rebalances shown</span>}
              <div class="wrap">
                {c.setOff.slice(0, namedAtMost).map(({ group, rebalance: { id } }) => (
                  <a key={id} href={href("rebalance", { group, id })}>
                    {named(group)}
                  </a>
                ))}
                {c.setOff.length > namedAtMost && "…"}
              </div>
            </>
          ),
        }}
      />
      <a href={here({ changes: undefined })}>Close</a>
    </Card>
  </div>
);
