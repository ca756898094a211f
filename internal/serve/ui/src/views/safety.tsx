// Whether a plan is safe. Only the server decides that, so the web UI and the command line cannot disagree.
import type { ComponentChildren } from "preact";
import { href } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Badge, Lines, type Tone } from "../parts";
import { ask, Refusal } from "../server";
import { shown } from "../words";

const tones = new Map<string, Tone>([
  ["safe", "good"],
  ["unsafe", "bad"],
]);
const toneOf = (verdict: string) => tones.get(verdict) ?? "warn";

export const Verdict = ({ of }: { of: string }) => <Badge tone={toneOf(of)}>{shown(of)}</Badge>;

const unknown = (reason: string): api.Safety => ({ verdict: "unknown", reason, checks: [] });

export const safetyOf = (w: api.Whatif) => w.safety ?? unknown("The response has no verdict.");

const restartPlan = (broker: number) => JSON.stringify([{ kind: "restartBroker", broker }]);

export const restartHref = (broker: number) => href("whatif", { plan: restartPlan(broker) });

/** The last request for a verdict. Each walks all partitions on every sidecar, so a page sends one at a time. */
let queue: Promise<unknown> = Promise.resolve();

/** Keeps the verdict on a broker's restart up to date. It is undefined until the first response. */
export function useRestartSafety(broker: number): api.Safety | undefined {
  const { value, error, current } = useAnswer([broker], () => {
    const response = queue.then(() => ask<api.Whatif>("whatif", { limit: 1 }, restartPlan(broker)));
    queue = response.catch(() => {}); // the caller handles the error
    return response;
  });
  if (!current) return undefined;
  // An earlier verdict may no longer hold.
  if (error) return unknown(error instanceof Refusal ? `The check failed: ${error.message}.` : "kraftside is not responding.");
  return value && safetyOf(value);
}

interface Props {
  safety: api.Safety;
  /** The question that the verdict answers, if the view is about something else. The panel then omits the checks that passed. */
  question?: string;
  children?: ComponentChildren;
}

export function SafetyPanel({ safety: { verdict, reason, checks, limits = [] }, question, children }: Props) {
  const lead = checks.find((c) => c.text === reason);
  const results = (isWanted: (verdict: string) => boolean) =>
    checks.filter((c) => c !== lead && isWanted(c.verdict)).map((c) => `${c.text} ${c.advice ?? ""}`.trim());
  const rows: [string, string[]][] = [
    ["Next", lead?.advice ? [lead.advice] : []],
    ["Also", results((v) => v === "unsafe")],
    ["Unsure", results((v) => !tones.has(v))],
    ["Passed", question ? [] : results((v) => v === "safe")],
    ["Limits", question && verdict !== "safe" ? [] : limits],
  ];
  const filled = rows.filter(([, lines]) => lines.length);
  return (
    <section class={`answer ${toneOf(verdict)}`} aria-label="Verdict">
      {question && <h2>{question}</h2>}
      <p class="sentence">
        <span class="toned verdict">{shown(verdict)}.</span> {shown(reason)}
      </p>
      {filled.length > 0 && (
        <dl class="reasons">
          {filled.map(([label, lines]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>
                <Lines of={lines} />
              </dd>
            </div>
          ))}
        </dl>
      )}
      {children && <div class="actions">{children}</div>}
    </section>
  );
}
