import { useState } from "preact/hooks";
import { describeFailure } from "./server";

/** Copies a text that it loads first. Browsers have no clipboard without HTTPS or localhost, so it then shows the text. */
export function CopyButton({ what, load }: { what: string; load: () => Promise<string> }) {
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
