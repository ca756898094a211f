// The parts that the pages of a broker and a topic share.
import { AnswerPanel, answerOf, type Figure } from "../answer";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Fold } from "../parts";
import { diagnose, isSameSubject, subjectHref, subjectName } from "../subject";
import { FindingBadge } from "./cluster";
import { Findings } from "./evidence";
import { IncidentTable, incidentHref } from "./incidents";

export interface Diagnosed {
  diagnosis?: api.SubjectDiagnosis;
  error?: Error;
  answer?: api.Answer;
  affected?: api.AffectedGroups;
  explainedBy?: api.FindingID;
  /** Whether the answer is current, and not only the last known one. */
  current: boolean;
}

/** The status adds the affected groups that only other sidecars know. For an earlier release, it has the only answer. */
export function useDiagnosis(subject: api.Subject, status?: api.Status): Diagnosed {
  const { value: diagnosis, error } = useAnswer([subject], () => diagnose(subject, "true"));
  const reported = status?.findings?.filter((f) => isSameSubject(f.subject, subject)) ?? [];
  if (!diagnosis) {
    const f = error && reported[0];
    return { error, answer: f && answerOf(f), affected: f?.affectedGroups, current: !status?.notCurrent };
  }
  const { answer } = diagnosis;
  const lead = diagnosis.diagnosis.findings.find((f) => f.kind === answer.kind);
  return {
    diagnosis,
    error,
    answer: lead?.affectedGroups ? { ...answer, effects: lead.answer?.effects } : answer, // without its sentence about the groups
    affected: reported.find((f) => f.kind === answer.kind)?.affectedGroups ?? lead?.affectedGroups,
    explainedBy: lead?.explainedBy,
    current: !error && !diagnosis.notCurrent,
  };
}

export const SubjectBadge = ({ answer, current }: Diagnosed) =>
  answer ? <FindingBadge severity={answer.state} current={current || answer.state === "unknown"} /> : null;

export function SubjectAnswer({ answer, affected, explainedBy, diagnosis, current, figures }: Diagnosed & { figures: Figure[] }) {
  const incident = diagnosis?.incidents.find((i) => i.ongoing);
  return answer ? (
    <AnswerPanel answer={answer} affected={affected} figures={figures} tone={current ? undefined : "plain"}>
      {(explainedBy || incident) && (
        <>
          {explainedBy && <a href={subjectHref(explainedBy)}>View the cause: {subjectName(explainedBy)}</a>}
          {incident && <a href={incidentHref(incident)}>View the incident</a>}
        </>
      )}
    </AnswerPanel>
  ) : null;
}

export const SubjectFolds = ({ diagnosis: { findings }, incidents }: api.SubjectDiagnosis) => (
  <>
    {findings.length > 0 && <Fold title="Evidence">{() => <Findings findings={findings} />}</Fold>}
    <Fold title={findings.some((f) => f.explainedBy) ? "Other incidents" : "Incidents"} count={incidents.length}>
      {() => <IncidentTable incidents={incidents} />}
    </Fold>
  </>
);
