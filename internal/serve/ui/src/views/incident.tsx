// One incident, to which its notifications link.
import { href } from "../address";
import { AnswerPanel, answerIn, type Figure } from "../answer";
import type * as api from "../api";
import { CopyEvidence } from "../copy";
import { type Answer, useAnswer } from "../live";
import { Answered, Fold, Lines, Title } from "../parts";
import { ask, explain } from "../server";
import { aboutInAddress, diagnose, subjectHref, subjectName, subjectParams } from "../subject";
import { Timeline } from "../timeline/timeline";
import { dated, number, span } from "../words";
import { Application, useDeeper, useRecordedPods, useShownAnswer } from "./application";
import { incidentInAddress } from "./evidence";
import { lasted, period, Severity } from "./incidents";
import { plotsOfSignals } from "./signals";
import { Story } from "./story";

export function Incident({ status }: { status: Answer<api.Status> }) {
  const about = aboutInAddress();
  const { group, subject } = about;
  const question = { ...subjectParams(about), ...incidentInAddress() };
  const answer = useAnswer([question], () => ask<api.Report>("report", question));
  const i = answer.value?.incidents[0] ?? answer.value?.clusterIncidents?.[0];
  const reported = answerIn(answer.value?.document);
  const [deeper, setDeeper] = useDeeper(i?.ongoing ? i.severity : undefined);
  const now = useAnswer([group, i?.ongoing], async () => (i?.ongoing && group !== undefined ? (await explain(group)).group : null)).value;
  const lead = now?.diagnosis?.findings.find((f) => f.kind === i?.finding.kind);
  const recorded = useRecordedPods(group, lead?.differential?.cause === null, status.value);
  useShownAnswer(group, deeper?.document ?? recorded);
  const hasSignals = subject && subject.kind !== "cluster";
  const signals = useAnswer([subject, i?.ongoing], async () =>
    hasSignals && i?.ongoing ? (await diagnose(subject, "true")).signals : [],
  ).value;
  return (
    <>
      <Title text={`${subjectName(about)} incident`}>
        {i && <Severity {...i} />}
        {i && <span class="dim">{period(i)}</span>}
      </Title>
      <Answered answer={answer}>
        {({ since, until, story = [] }) =>
          i &&
          reported && (
            <>
              <AnswerPanel
                document={deeper?.document ?? recorded ?? { sections: [reported] }}
                figures={figuresOf(i)}
                tone={i.ongoing ? undefined : "plain"}
              >
                {i.ongoing && group !== undefined && <Application group={group} deeper={deeper} onChange={setDeeper} />}
                <a href={subjectHref(about)}>View the {subject?.kind ?? "group"} now</a>
              </AnswerPanel>
              <Story events={story} rows={i.evidence}>
                <CopyEvidence question={question} />
                <a href={href("evidence", { ...subjectParams(about), id: i.id, at: Date.parse(i.start) })}>View all evidence</a>
              </Story>
              <Timeline
                group={group}
                subject={subject && { id: subject, groups: i.finding.affectedGroups?.groups ?? [], incidents: [i] }}
                plots={plotsOfSignals(signals)}
                around={{ from: Date.parse(since), to: Date.parse(until) }}
                report={question}
                partitionsOf={now ?? undefined}
              >
                {() => (
                  <div class="card folds">
                    <Fold title="Evidence">{() => <Lines of={[`${i.finding.summary}.`, i.finding.evidence ?? ""]} />}</Fold>
                    <Fold title="Diagnoses over time" count={i.phases.length}>
                      {() => <Lines of={i.phases.map((p) => `From ${dated(p.at)} (${p.severity}), last diagnosed as: ${p.summary}.`)} />}
                    </Fold>
                  </div>
                )}
              </Timeline>
            </>
          )
        }
      </Answered>
    </>
  );
}

function figuresOf(i: api.Incident): Figure[] {
  const { lostMessages, repeatedMessages, waitingMessages, timeLagMs, groups } = i.impact;
  const all = [
    { label: "Duration", value: lasted(i) },
    { label: "Affected groups", value: groups ? number(groups) : "" },
    { label: "Deleted or skipped", value: lostMessages ? `≥ ${number(lostMessages)}` : "" },
    { label: "Consumed again", value: repeatedMessages ? `≥ ${number(repeatedMessages)}` : "" },
    { label: "Peak affected lag", value: waitingMessages ? number(waitingMessages) : "" },
    { label: "Peak time lag", value: timeLagMs ? span(timeLagMs) : "" },
  ];
  return all.filter((f) => f.value).slice(0, 3);
}
