// Whether a plan is safe. Only the server decides that, so the web UI and the command line cannot disagree.
import type { ComponentChildren } from "preact";
import { href } from "../address";
import type * as api from "../api";
import { useNow } from "../live";
import { Badge, Lines, type Tone } from "../parts";
import { ask } from "../server";
import { subjectHref, subjectName } from "../subject";
import { isOutdated, useVerdict, type Verdict } from "../verdict";
import { clock, kindName, prose, shown } from "../words";

const tones = new Map<string, Tone>([
  ["safe", "good"],
  ["unsafe", "bad"],
]);
const toneOf = (verdict: string) => tones.get(verdict) ?? "warn";

export const VerdictBadge = ({ of }: { of: Verdict }) =>
  isOutdated(of, useNow()) ? (
    <Badge>
      outdated: was {shown(of.verdict)} at {clock(of.at ?? 0)}
    </Badge>
  ) : (
    <Badge tone={toneOf(of.verdict)}>{shown(of.verdict)}</Badge>
  );

const restartPlan = (broker: number) => JSON.stringify([{ kind: "restartBroker", broker }]);

export const restartHref = (broker: number) => href("whatif", { plan: restartPlan(broker) });

export const useRestartVerdict = (broker: number) =>
  useVerdict([broker], () => ask<api.Whatif>("whatif", { limit: 1 }, restartPlan(broker))).verdict;

interface Props {
  of: Verdict;
  /** The question that the verdict answers, if the view is about something else. The panel then omits the checks that passed. */
  question?: string;
  /** The current problems of the brokers, the topics and the cluster. */
  problems?: api.Finding[];
  children?: ComponentChildren;
}

export function SafetyPanel({ of, question, problems = [], children }: Props) {
  const { verdict, reason, checks, limits = [] } = of;
  const isOld = isOutdated(of, useNow());
  const lead = checks.find((c) => c.text === reason);
  const lines = (all: string[]) => all.length > 0 && <Lines of={all} />;
  const results = (isWanted: (verdict: string) => boolean) =>
    lines(checks.filter((c) => c !== lead && isWanted(c.verdict)).map((c) => `${c.text} ${c.advice ?? ""}`.trim()));
  const rows = Object.entries({
    Next: lines(lead?.advice ? [lead.advice] : []),
    "Open problems": verdict !== "safe" && problems.length > 0 && <Problems of={problems} />,
    Also: results((v) => v === "unsafe"),
    Unsure: results((v) => !tones.has(v)),
    Passed: !question && results((v) => v === "safe"),
    Limits: (!question || verdict === "safe") && lines(limits),
  }).filter(([, content]) => content);
  return (
    <section class={`answer ${isOld ? "plain" : toneOf(verdict)}`} aria-label="Verdict">
      {question && <h2>{question}</h2>}
      <p class="sentence" aria-live="polite">
        <span class="toned verdict">{isOld ? "outdated" : shown(verdict)}.</span>{" "}
        {isOld ? `At ${clock(of.at ?? 0)}, the verdict was ${shown(verdict)}. It will be checked again.` : prose(reason)}
      </p>
      {rows.length > 0 && (
        <dl class="reasons">
          {rows.map(([label, content]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{content}</dd>
            </div>
          ))}
        </dl>
      )}
      {children && <div class="actions">{children}</div>}
    </section>
  );
}

const maxProblems = 5;

const Problems = ({ of }: { of: api.Finding[] }) => (
  <p class="wrap">
    {of.slice(0, maxProblems).map((f, n) => (
      <a key={n} href={subjectHref(f)}>
        {subjectName(f)}: {shown(kindName(f.kind))}
      </a>
    ))}
    {of.length > maxProblems && <a href={href("cluster")}>View all</a>}
  </p>
);
