// The answer about a subject or an incident, as every page shows it.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type * as api from "./api";
import { manualHref } from "./manual";
import { Badge, Lines, severityTone, type Tone } from "./parts";
import { Victims } from "./victims";
import { prose, shown } from "./words";

export const stateTone = (state: string): Tone => (state === "ok" ? "good" : severityTone(state));

const stateLabels = new Map([
  ["ok", "healthy"],
  ["noProblemSeen", "no problem seen"],
]);

export const stateLabel = (state: string) => stateLabels.get(state) ?? shown(state);

export const StateBadge = ({ state }: { state: string }) => <Badge tone={stateTone(state)}>{stateLabel(state)}</Badge>;

/** Returns the section of a document that is the answer. */
export const answerIn = (document?: api.Document) => document?.sections.find((s) => s.state);

export interface Figure {
  label: string;
  value: string;
}

interface Props {
  document: api.Document;
  figures?: Figure[];
  affected?: api.AffectedGroups;
  /** Overrides the color of the state. */
  tone?: Tone;
  /** Distinguishes several answers on one page. */
  label?: string;
  children?: ComponentChildren;
}

export function AnswerPanel({ document, figures = [], affected, tone, label = "Answer", children }: Props) {
  const [{ state = "unknown", kind, headline = "", parts = [] } = {}, ...others] = document.sections;
  return (
    <section class={`answer ${tone ?? stateTone(state)}`} aria-label={label}>
      <div class="headline">
        <p class="sentence">{prose(headline)}</p>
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
      <Reasons parts={parts} affected={affected} others={others} />
      {(children || kind) && (
        <div class="actions">
          {children}
          {kind && <a href={manualHref("findings.md", kind)}>About this finding</a>}
        </div>
      )}
    </section>
  );
}

interface Content {
  parts?: api.Part[];
  affected?: api.AffectedGroups;
  /** Further sections, each of which gets one row. */
  others?: api.Section[];
}

/** Shows a row for each part. It omits the parts that only word figures, because each page shows those as numbers or charts. */
export function Reasons({ parts = [], affected, others = [] }: Content) {
  const rows = [
    ...parts.filter((p) => !p.figures).map((p): Row => [p.caption ?? p.label, <Part key="part" {...p} />]),
    ...(affected?.groups.length ? [["Affected", <Victims key="victims" {...affected} />] as Row] : []),
    ...others.map((s): Row => [s.title, <Part key="part" paragraphs={[inOneParagraph(s)]} />]),
  ];
  return rows.length ? (
    <dl class="reasons">
      {rows.map(([label, content], n) => (
        <div key={n}>
          <dt>{label}</dt>
          <dd>{content}</dd>
        </div>
      ))}
    </dl>
  ) : null;
}

type Row = [label: string | undefined, content: ComponentChildren];

const inOneParagraph = ({ headline, parts = [] }: api.Section) => [`${headline}.`, ...parts.flatMap((p) => p.paragraphs ?? [])].join(" ");

const Part = ({ paragraphs, quotes, command }: api.Part) => (
  <>
    <Lines of={paragraphs ?? []} />
    {quotes?.map((line) => (
      <blockquote key={line}>{shown(line)}</blockquote>
    ))}
    {command && <Command text={command} />}
  </>
);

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
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls if a word is wider than the screen */}
      <code tabIndex={0}>
        {shown(text)
          .split(/(\s+)/)
          .map((word, n) =>
            n % 2 ? (
              word
            ) : (
              <span key={n} class="unbroken">
                {word}
              </span>
            ),
          )}
      </code>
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
