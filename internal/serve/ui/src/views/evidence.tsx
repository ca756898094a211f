// The document of `kraftside evidence`, for the cluster or one subject.
import { href, type Params, param } from "../address";
import { Reasons, StateBadge } from "../answer";
import type * as api from "../api";
import { CopyEvidence } from "../copy";
import { useAnswer } from "../live";
import { Answered, Title } from "../parts";
import { utcOffset } from "../preferences";
import { ask } from "../server";
import { aboutInAddress, subjectHref, subjectName, subjectParams } from "../subject";
import { prose } from "../words";

/** Returns the parameters that select an incident in the API. Its ID can change, so a link also has its start. */
export const incidentInAddress = (): Params => ({ incident: param("id"), at: new Date(Number(param("at"))).toJSON() ?? undefined });

export const EvidenceLink = (about: Parameters<typeof subjectParams>[0]) => (
  <a href={href("evidence", subjectParams(about))}>View the evidence</a>
);

export function Evidence() {
  const about = aboutInAddress();
  const question = { ...subjectParams(about), ...incidentInAddress() };
  const answer = useAnswer([question], () => ask<api.EvidenceReport>("evidence", { ...question, utcOffset: utcOffset() }));
  return (
    <>
      <Title text={answer.value?.document?.sections[0]?.title ?? `Evidence about ${subjectName(about)}`} />
      <Answered answer={answer}>
        {({ document }) => (
          <>
            <div class="controls">
              <CopyEvidence question={question} />
              <a href={subjectHref(about)}>View the {about.subject?.kind ?? "group"}</a>
            </div>
            {document?.sections.map((s, n) => (
              <Section key={n} {...s} title={n > 0 ? s.title : undefined} />
            ))}
          </>
        )}
      </Answered>
    </>
  );
}

const Section = ({ title, state, headline, parts }: api.Section) =>
  headline || parts?.length ? (
    <section class="card">
      {(title || headline) && (
        <h2>
          {state && <StateBadge state={state} />} {prose(title ?? headline ?? "")}
        </h2>
      )}
      <Reasons parts={parts} />
    </section>
  ) : null;
