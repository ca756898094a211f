// A group's consumer lag over time.
import type * as api from "../api";
import { Table } from "../table";
import { dated, number, rate, second, span } from "../words";
import type { Period } from "./period";
import type { Plot } from "./plot";
import { gapsOf, ratesOf, roundCount, roundDuration, type Step, stepsOf } from "./samples";

const age = (ms: number) => (ms ? span(ms) : "0 s");

export function lagPlots(history: api.LagHistory): Plot[] {
  const [steps, rates] = [stepsOf(history.spans), ratesOf(history.detail?.rates ?? [])];
  const series = <T extends Period>(all: T[], of: (step: T) => number) => all.map((s) => ({ from: s.from, to: s.to, value: of(s) }));
  const overdueMs = 30 * second;
  const traffic: Plot = {
    name: "Rates",
    what: "messages/s",
    series: [
      { kind: "produced", name: "produced", steps: series(rates, (r) => r.produced) },
      { kind: "value", name: "consumed", steps: series(rates, (r) => r.consumed) },
    ],
    format: rate,
    round: roundCount,
    overdueMs,
  };
  return [
    ...(rates.length ? [traffic] : []),
    {
      name: "Lag",
      what: "messages",
      series: [{ kind: "value", steps: series(steps, (s) => s.messages) }],
      format: number,
      round: roundCount,
      overdueMs,
    },
    {
      name: "Time lag",
      what: "oldest message",
      series: [{ kind: "value", steps: series(steps, (s) => s.ageMs) }],
      format: age,
      round: roundDuration,
      overdueMs,
    },
  ];
}

/** Explains what the plots cover, and lists their values for keyboards and screen readers. */
export function LagSamples({ history }: { history: api.LagHistory }) {
  const steps = stepsOf(history.spans);
  const gaps = gapsOf(steps, { from: steps[0]?.from ?? 0, to: steps.at(-1)?.to ?? 0 });
  const rows: (Period & Partial<Step>)[] = [...steps, ...gaps].sort((a, b) => b.from - a.from);
  return (
    <details class="samples">
      <summary>Chart data</summary>
      <p>
        Each step of the lag is the peak of its interval, and nothing is known in hatched periods. Steady periods and older periods have
        longer steps. Rates and partitions cover the last hour. Dashed lines mark rebalances, and lines with a diamond mark offset events.
      </p>
      <Table
        label="Lag samples"
        numeric={["Peak messages", "Peak age"]}
        rows={rows}
        columns={{
          From: (s) => dated(s.from),
          Until: (s) => dated(s.to),
          "Peak messages": (s) => (s.messages === undefined ? "not known" : number(s.messages)),
          "Peak age": (s) => (s.ageMs === undefined ? "not known" : age(s.ageMs)),
        }}
      />
      {history.detail && (
        <Table
          label="Rates"
          rows={ratesOf(history.detail.rates).toReversed()}
          numeric={["Produced/s", "Consumed/s"]}
          columns={{
            From: (r) => dated(r.from),
            Until: (r) => dated(r.to),
            "Produced/s": (r) => rate(r.produced),
            "Consumed/s": (r) => rate(r.consumed),
          }}
        />
      )}
    </details>
  );
}
