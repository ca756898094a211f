// One group: the answer, the chart, the partitions, and then the evidence.
import { href, param } from "../address";
import { AnswerPanel, answerIn, type Figure, StateBadge } from "../answer";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Answered, Badge, Labels, Title, timeLag, unsubscribedLag, withoutMetadata } from "../parts";
import { explain } from "../server";
import { subjectHref } from "../subject";
import { Timeline } from "../timeline/timeline";
import { dated, named, number, shown, span } from "../words";
import { Application, useDeeper, useRecordedPods, useShownAnswer } from "./application";
import { Comparison } from "./attempts";
import { Details } from "./details";
import { EvidenceLink } from "./evidence";
import { epochText } from "./rebalance";

export function Group({ status }: { status: Answer<api.Status> }) {
  const id = param("id") ?? "";
  const response = useAnswer([id], () => explain(id));
  const [deeper, setDeeper] = useDeeper(response.value?.answer?.state);
  const [g, live] = [response.value?.group, response.value?.document];
  const lead = g?.diagnosis?.findings.find((f) => f.kind === answerIn(live)?.kind);
  const recorded = useRecordedPods(id, lead?.differential?.cause === null, status.value);
  useShownAnswer(id, deeper?.document ?? recorded);
  const document = deeper?.document ?? recorded ?? live;
  const answer = answerIn(document);
  const cause = g?.diagnosis?.findings.find((f) => f.explainedBy)?.explainedBy;
  const silent = g?.diagnosis?.silentTopics?.reported;
  return (
    <>
      <Title text={named(id)}>
        {answer?.state &&
          (g?.notCurrent && answer.kind ? <Badge>{shown(answer.state)} (last known)</Badge> : <StateBadge state={answer.state} />)}
        {g && <Standing {...g} />}
      </Title>
      <Answered answer={response}>
        {(e) => (
          <>
            {document && answer && (
              <AnswerPanel document={document} figures={g ? figuresOf(g, answer.kind) : []}>
                {(answer.kind || deeper) && <Application group={id} deeper={deeper} onChange={setDeeper} />}
                {answer.kind && <EvidenceLink group={id} />}
                {cause && <a href={subjectHref(cause)}>View the cause</a>}
                {silent && <a href={href("topic", { name: silent })}>View the silent topic</a>}
                {e.rebalance && <a href={href("rebalance", { group: id, id: e.rebalance.id })}>Latest rebalance</a>}
              </AnswerPanel>
            )}
            <Timeline group={id} partitionsOf={g ?? undefined}>
              {(timeline) => (
                <>
                  {lead?.comparison && <Comparison {...lead.comparison} />}
                  <Details explanation={e} timeline={timeline} />
                </>
              )}
            </Timeline>
          </>
        )}
      </Answered>
    </>
  );
}

function figuresOf({ lag, members, classic, polled, notCurrent, diagnosis }: api.Group, kind?: string): Figure[] {
  const joins = classic?.rebalancing; // members is the last generation
  const ofMembers = {
    label: notCurrent ? "Members (last known)" : "Members",
    value: polled?.membersProblem ? "not known" : number(joins ? joins.joining.length + joins.waitedFor.length : members.length),
  };
  if (!lag) return [ofMembers];
  const unsubscribed = unsubscribedLag(diagnosis?.findings.find((f) => f.kind === kind));
  if (unsubscribed) return [{ label: "Lag without a subscriber", value: unsubscribed }, ofMembers];
  const isPartial = lag.unknownPartitions || lag.uncommittedPartitions;
  const catchesUp = lag.catchUpInMs !== null && lag.state !== "keepsUp";
  return [
    { label: "Lag (messages)", value: lag.messages === null ? "not known" : `${isPartial ? "≥ " : ""}${number(lag.messages)}` },
    { label: "Time lag", value: timeLag(lag) },
    catchesUp ? { label: "Catches up in", value: span(lag.catchUpInMs ?? 0) } : ofMembers,
  ];
}

function Standing(g: api.Group) {
  const isUnknown = withoutMetadata(g) || (g.coordinator === null && g.offsetsPartition < 0);
  const facts = [
    `Kafka state: ${g.state}${g.notCurrent ? " (last known)" : ""}`,
    `${g.type} group`,
    g.epoch >= 0 && epochText(g.type, g.epoch),
    isUnknown ? "coordinator not known yet" : g.coordinator === null ? "no coordinator" : `coordinator: broker ${g.coordinator}`,
    g.maxLagMs && `lag objective: ${span(g.maxLagMs)}`,
    g.polled && (g.polled.from ? `polled at ${dated(g.polled.from)}` : "not polled yet"),
  ];
  return (
    <>
      <Labels of={g} />
      {[g.polled?.membersProblem, g.polled?.offsetsProblem].map((problem) => problem && <Badge key={problem}>{shown(problem)}</Badge>)}
      <span class="dim standing">{facts.filter(Boolean).join(" · ")}</span>
    </>
  );
}
