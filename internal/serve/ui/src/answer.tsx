// The answer about a subject or an incident, as every page shows it.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type * as api from "./api";
import { manualHref } from "./manual";
import { Badge, severityTone, type Tone } from "./parts";
import { Victims } from "./victims";
import { shown } from "./words";

export const stateTone = (state: string): Tone => (state === "ok" ? "good" : severityTone(state));

const stateLabels = new Map([
  ["ok", "healthy"],
  ["noProblemSeen", "no problem seen"],
]);

export const stateLabel = (state: string) => stateLabels.get(state) ?? shown(state);

export const StateBadge = ({ state }: { state: string }) => <Badge tone={stateTone(state)}>{stateLabel(state)}</Badge>;

/** Returns the answer that a finding gives by itself. Earlier releases have only the full text. */
export const answerOf = (f: api.Finding): api.Answer => ({
  ...(f.answer ?? { what: f.summary, why: f.evidence, next: f.remedy }),
  what: `${f.answer?.what ?? f.summary}.`,
  state: f.severity,
  kind: f.kind,
});

export interface Figure {
  label: string;
  value: string;
}

interface Props {
  answer: api.Answer;
  figures?: Figure[];
  affected?: api.AffectedGroups;
  /** Replaces the label of the next step. */
  next?: string;
  /** Overrides the color of the state. */
  tone?: Tone;
  /** Distinguishes several answers on one page. */
  label?: string;
  children?: ComponentChildren;
}

export const AnswerPanel = ({ answer: a, figures = [], affected, next, tone, label = "Answer", children }: Props) => (
  <section class={`answer ${tone ?? stateTone(a.state)}`} aria-label={label}>
    <div class="headline">
      <p class="sentence">{shown(a.what)}</p>
      {figures.length > 0 && (
        <dl class="figures">
          {figures.map((f) => (
            <div key={f.label}>
              <dt>{f.label}</dt>
              <dd>{f.value}</dd>
            </div>
          ))}
        </dl>
      )}
    </div>
    <Reasons answer={a} affected={affected} next={next} />
    {(children || a.kind) && (
      <div class="actions">
        {children}
        {a.kind && <a href={manualHref("findings.md", a.kind)}>About this finding</a>}
      </div>
    )}
  </section>
);

export function Reasons({ answer: a, affected, next = "Next" }: Pick<Props, "answer" | "affected" | "next">) {
  const lines = (...all: (string | undefined)[]) => all.flatMap((line) => (line ? <p key={line}>{shown(line)}</p> : []));
  const quotes = (...all: (string | undefined)[]) => all.flatMap((line) => (line ? <blockquote key={line}>{shown(line)}</blockquote> : []));
  const r = a.rebalance;
  const rows: [string, ComponentChildren[]][] = [
    ["Impact", lines(a.effects)],
    ["Where", lines(a.where)],
    ["Why", [...lines(a.why), ...quotes(a.exception, ...(a.log ? [] : (a.quote ?? [])))]],
    ["Log", a.log ? [...lines(a.log), ...quotes(...(a.quote ?? []))] : []],
    ["Stack", lines(a.stack)],
    [next, [...lines(a.next), ...(a.command ? [<Command key="command" text={a.command} />] : [])]],
    ["Affected", affected?.groups.length ? [<Victims key="victims" {...affected} />] : []],
    ["Owner", lines(a.owners?.join("; "))],
    ["Also", lines(...(a.also ?? []))],
    ["Pods", lines(a.pods)],
    ["Note", lines(...(a.logNotes ?? []), a.notChecked && `Not checked: ${a.notChecked}.`, a.notSent && `Not sent: ${a.notSent}.`)],
    ["Last rebalance", r ? lines(`${r.when}. ${[r.why, r.trigger, r.cost, r.advice].filter(Boolean).join(" ")}`) : []],
  ];
  const filled = rows.filter(([, content]) => content.length);
  return filled.length ? (
    <dl class="reasons">
      {filled.map(([label, content]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{content}</dd>
        </div>
      ))}
    </dl>
  ) : null;
}

/** Shows a command with a button that copies it. Browsers have no clipboard without HTTPS or localhost, so it then selects the text. */
export function Command({ text }: { text: string }) {
  const [label, setLabel] = useState("Copy");
  const copy = async (code: Element | null) => {
    try {
      await navigator.clipboard.writeText(text);
      setLabel("Copied");
    } catch {
      if (code) getSelection()?.selectAllChildren(code);
      setLabel("Selected");
    }
  };
  return (
    <div class="command">
      <code>{shown(text)}</code>
      <button
        type="button"
        aria-live="polite"
        onClick={(e) => copy(e.currentTarget.previousElementSibling)}
        onBlur={() => setLabel("Copy")}
      >
        {label}
      </button>
    </div>
  );
}
