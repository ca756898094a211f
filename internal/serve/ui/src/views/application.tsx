// The application's side of a group: its pods, or a log. Only `kraftside ui` can read them.
import { useEffect, useState } from "preact/hooks";
import { answerIn, Command } from "../answer";
import type * as api from "../api";
import { useAnswer } from "../live";
import { explainWithLog, explainWithPods, explainWithRecordedPods, shownAnswers } from "../local";
import { describeFailure, localToken } from "../server";
import { clock, shellWord, shown } from "../words";

/** An answer that includes the application's side. It is not refreshed, so it says when it was given. */
export interface Deeper {
  document: api.Document;
  source: string;
  at: number;
}

/** Holds a deeper answer until the live answer changes its state. */
export function useDeeper(liveState?: string) {
  const [deeper, setDeeper] = useState<Deeper>();
  useEffect(() => setDeeper(undefined), [liveState]);
  return [deeper, setDeeper] as const;
}

/** In the demo, looks at the pods of a group whose problem the brokers cannot explain, as its narration does. */
export function useRecordedPods(group: string | undefined, hasUnknownCause: boolean, status?: api.Status): api.Document | undefined {
  const isWanted = group !== undefined && hasUnknownCause && status?.metadata.source === "recording";
  const { value, error } = useAnswer([group, isWanted], async () => (isWanted ? explainWithRecordedPods(group) : undefined));
  return isWanted && !error && answerIn(value)?.kind ? value : undefined;
}

/** Makes copies include an answer with the application's side, while it is displayed. */
export function useShownAnswer(group?: string, document?: api.Document) {
  const answer = answerIn(document);
  useEffect(() => {
    if (group === undefined || !answer) return;
    shownAnswers.set(group, answer);
    return () => void shownAnswers.delete(group);
  }, [group, answer]);
}

export function Application({ group, deeper, onChange }: { group: string; deeper?: Deeper; onChange: (deeper?: Deeper) => void }) {
  const [status, setStatus] = useState("");
  const load = async (source: string, answer: Promise<api.Document>) => {
    setStatus(`Reading ${source}…`);
    try {
      onChange({ document: await answer, source, at: Date.now() });
      setStatus("");
    } catch (error) {
      setStatus(`Could not read ${source}: ${describeFailure(error)}.`);
    }
  };
  const read = (file?: File) => file && load(file.name, explainWithLog(group, file));
  useEffect(() => {
    const drag = (e: DragEvent) => {
      e.preventDefault(); // otherwise the browser opens the file
      if (e.type === "drop") read(e.dataTransfer?.files[0]);
    };
    const stop = new AbortController();
    if (localToken.value) for (const type of ["dragover", "drop"] as const) addEventListener(type, drag, stop);
    return () => stop.abort();
  });
  if (!localToken.value)
    return (
      <details>
        <summary>Inspect pods or a client log</summary>
        <Command text={`kraftside explain ${shellWord(group)} --pods`} />
        <Command text={`kraftside explain ${shellWord(group)} --client-log app.log`} />
      </details>
    );
  return (
    <>
      <button type="button" onClick={() => load("the pods", explainWithPods(group))}>
        {deeper?.source === "the pods" ? "Refresh the pods" : "Look at the pods"}
      </button>
      <label class="file">
        Choose or drop a log
        <input type="file" onChange={(e) => read(e.currentTarget.files?.[0])} />
      </label>
      <span role="status" class="dim">
        {shown(status || (deeper ? `With ${deeper.source}, as of ${clock(deeper.at)}.` : ""))}
      </span>
      {deeper && (
        <button type="button" onClick={() => onChange(undefined)}>
          Back to the live answer
        </button>
      )}
    </>
  );
}
