// The parts that the pages of a broker and a topic share.
import { AnswerPanel, type Figure } from "../answer";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Fold } from "../parts";
import { diagnose, isSameSubject, subjectHref, subjectName } from "../subject";
import { FindingBadge } from "./cluster";
import { Findings } from "./details";
import { EvidenceLink } from "./evidence";
import { IncidentTable, incidentHref } from "./incidents";

export interface Diagnosed {
  diagnosis?: api.SubjectDiagnosis;
  error?: Error;
  affected?: api.AffectedGroups;
  /** The broker, the topic or the cluster under which the problem is reported. */
  explainedBy?: { subject?: api.Subject };
  /** Whether the answer is current, and not only the last known one. */
  current: boolean;
}

/** The status adds the affected groups that only other sidecars know. */
export function useDiagnosis(subject: api.Subject, status?: api.Status): Diagnosed {
  const { value: diagnosis, error } = useAnswer([subject], () => diagnose(subject, "true"));
  const reported = status?.findings?.filter((f) => isSameSubject(f.subject, subject)) ?? [];
  if (!diagnosis) return { error, current: false };
  const { answer } = diagnosis;
  const lead = diagnosis.diagnosis.findings.find((f) => f.kind === answer.kind);
  return {
    diagnosis,
    error,
    affected: reported.find((f) => f.kind === answer.kind)?.affectedGroups ?? lead?.affectedGroups,
    explainedBy: lead ? lead.explainedBy : diagnosis.diagnosis.related?.find((f) => f.subject && f.kind === answer.kind),
    current: !error && !diagnosis.notCurrent,
  };
}

export const SubjectBadge = ({ diagnosis: d, current }: Diagnosed) =>
  d ? <FindingBadge severity={d.answer.state} current={current || d.answer.state === "unknown"} /> : null;

export function SubjectAnswer({ affected, explainedBy, diagnosis, current, figures }: Diagnosed & { figures: Figure[] }) {
  const incident = diagnosis?.incidents.find((i) => i.ongoing);
  return diagnosis ? (
    <AnswerPanel document={diagnosis.document} affected={affected} figures={figures} tone={current ? undefined : "plain"}>
      {explainedBy && <a href={subjectHref(explainedBy)}>View the cause: {subjectName(explainedBy)}</a>}
      {incident && <a href={incidentHref(incident)}>View the incident</a>}
      <EvidenceLink subject={diagnosis.subject} />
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
