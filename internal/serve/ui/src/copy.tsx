import { useState } from "preact/hooks";
import type { Params } from "./address";
import type * as api from "./api";
import { markdownOf, shownAnswers } from "./local";
import { utcOffset } from "./preferences";
import { ask, describeFailure } from "./server";
import { inZone } from "./words";

export const CopyReport = ({ question }: { question: Params }) => (
  <CopyButton what="report" load={() => loadReport(question).then(withLocalTimes)} />
);

export const CopyEvidence = ({ question }: { question: Params }) => <CopyButton what="evidence" load={() => loadEvidence(question)} />;

/** Converts a report to the selected time zone. It leaves the indented lines alone, which are quotes and commands. */
const withLocalTimes = (markdown: string) => markdown.replace(/^\S.*/gm, inZone);

const isDiagnosis = (p: api.Part) => ["Where", "Why", "Log", "Next", "Pods"].includes(p.label ?? "");

/** Replaces the diagnosis of each ongoing incident with the one that is displayed. */
async function loadReport(question: Params): Promise<string> {
  const { markdown, document, incidents } = await ask<api.Report>("report", question);
  const deepened = incidents.filter((i) => i.ongoing && shownAnswers.has(i.group));
  if (!document || !deepened.length) return markdown;
  const sections = document.sections.map((s, n) => {
    const id = document.sections[n + 1]?.parts?.find((p) => p.label === "Incident ID"); // it follows the incident's section
    const incident = deepened.find((i) => id?.paragraphs?.includes(i.id));
    const shown = incident && shownAnswers.get(incident.group)?.parts;
    return shown ? { ...s, parts: [...(s.parts ?? []).filter((p) => !isDiagnosis(p)), ...shown.filter(isDiagnosis)] } : s;
  });
  return markdownOf({ sections });
}

async function loadEvidence(question: Params): Promise<string> {
  const { markdown = "", document } = await ask<api.EvidenceReport>("evidence", { ...question, utcOffset: utcOffset(), markdown: "true" });
  const shown = shownAnswers.get(String(question.group));
  if (!document || !shown) return markdown;
  return markdownOf({
    sections: [...document.sections, { title: "With the application's side", parts: shown.parts?.filter(isDiagnosis) }],
  });
}

/** Copies a text that it loads first. Browsers have no clipboard without HTTPS or localhost, so it then shows the text. */
function CopyButton({ what, load }: { what: string; load: () => Promise<string> }) {
  const [result, setResult] = useState<{ note: string; text?: string }>();
  const copy = async () => {
    let text: string | undefined;
    setResult(undefined);
    try {
      text = await load();
      await navigator.clipboard.writeText(text);
      setResult({ note: "Copied as Markdown." });
    } catch (error) {
      setResult({ text, note: text ? "Copy it from here:" : `Not copied: ${describeFailure(error)}.` });
    }
  };
  return (
    <>
      <button type="button" onClick={copy}>
        Copy {what}
      </button>
      {result && <small role="status">{result.note}</small>}
      {result?.text && <textarea aria-label={`The ${what}`} readOnly rows={12} cols={200} value={result.text} />}
    </>
  );
}
