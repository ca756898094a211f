// One incident, to which its notifications link.
import { param } from "../address";
import { AnswerPanel, answerIn, type Figure } from "../answer";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Answered, Card, Fold, Lines, Title } from "../parts";
import { ask, explain } from "../server";
import { subjectHref, subjectName, subjectParams } from "../subject";
import { Timeline } from "../timeline/timeline";
import { clock, dated, number, shown, span } from "../words";
import { Application, useDeeper, useRecordedPods } from "./application";
import { lasted, period, Severity } from "./incidents";

function subjectInAddress(): api.Subject | undefined {
  const kind = ["broker", "topic"].find((name) => param(name) !== undefined);
  if (kind) return { kind, name: param(kind) };
  return param("cluster") ? { kind: "cluster" } : undefined;
}

export function Incident({ status }: { status: Answer<api.Status> }) {
  const subject = subjectInAddress();
  const group = subject ? undefined : (param("group") ?? "");
  const about = { group, subject };
  const question = { ...subjectParams(about), incident: param("id"), at: new Date(Number(param("at"))).toJSON() ?? undefined };
  const answer = useAnswer([question], () => ask<api.Report>("report", question));
  const i = answer.value?.incidents[0] ?? answer.value?.clusterIncidents?.[0];
  const reported = answerIn(answer.value?.document);
  const [deeper, setDeeper] = useDeeper(i?.ongoing ? i.severity : undefined);
  const now = useAnswer([group, i?.ongoing], async () => (i?.ongoing && group !== undefined ? (await explain(group)).group : null)).value;
  const lead = now?.diagnosis?.findings.find((f) => f.kind === i?.finding.kind);
  const recorded = useRecordedPods(group, lead?.differential?.cause === null, status.value);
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
              <Story events={story} />
              <Timeline
                group={group}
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

const Story = ({ events }: { events: api.StoryEvent[] }) => (
  <Card title="What happened">
    <ol class="story">
      {events.map((e, n) => (
        <li key={n}>
          <time dateTime={e.at}>
            {dated(e.at).slice(0, 10) === dated(events[Math.max(n - 1, 0)]?.at ?? 0).slice(0, 10) ? clock(e.at) : dated(e.at)}
          </time>
          {e.kind === "incident" ? <strong>{shown(e.text)}</strong> : <span>{shown(e.text)}</span>}
        </li>
      ))}
    </ol>
  </Card>
);
