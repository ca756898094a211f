import { useState } from "preact/hooks";
import type { Params } from "../address";
import type * as api from "../api";
import { ask } from "../server";
import { shown } from "../words";

/** Copies the text of `kraftside report`. Browsers have no clipboard without HTTPS or localhost, so it then shows the text. */
export function CopyReport({ question }: { question: Params }) {
  const [result, setResult] = useState<{ note: string; text?: string }>();
  const copy = async () => {
    let text: string | undefined;
    try {
      text = (await ask<api.Report>("report", question)).markdown;
      await navigator.clipboard.writeText(text);
      setResult({ note: "Copied as Markdown." });
    } catch (error) {
      setResult({ text, note: text ? "Copy it from here:" : shown(String(error)) });
    }
  };
  return (
    <>
      <button type="button" onClick={copy}>
        Copy report
      </button>
      {result && <small role="status">{result.note}</small>}
      {result?.text && <textarea aria-label="Report" readOnly rows={12} cols={200} value={result.text} />}
    </>
  );
}
