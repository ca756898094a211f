// The groups that one problem affects.
import type * as api from "./api";
import { useAnswer } from "./live";
import { GroupLink, severityTone, timeLag } from "./parts";
import { ask, exactly } from "./server";
import { count, kindName, shown } from "./words";

const most = 8;

export function Victims({ groups, more }: api.AffectedGroups) {
  const first = groups.slice(0, most);
  const { value } = useAnswer([first], () => ask<api.Groups>("summaries", { match: exactly(first) }));
  return (
    <>
      {first.map((id) => (
        <Victim key={id} id={id} summary={value?.groups.find((g) => g.group === id)} />
      ))}
      {(groups.length > most || more) && (
        <p class="dim">
          {more && "At least "}
          {count(groups.length, "group")} in total
        </p>
      )}
    </>
  );
}

function Victim({ id, summary }: { id: string; summary?: api.Summary }) {
  const problem = summary?.problem;
  // The few messages between two commits are no impact.
  const lag = summary?.lag?.state === "keepsUp" ? undefined : summary?.lag;
  const facts = [
    problem && shown(kindName(problem.kind)),
    lag?.messages && `${lag.unknownPartitions ? "≥ " : ""}${count(lag.messages, "message")} waiting`,
    lag?.messages && lag.ageMs && `time lag ${timeLag(lag)}`,
  ];
  return (
    <p>
      <i class={`dot ${severityTone(problem?.severity)}`} role="img" aria-label={problem?.severity ?? "affected"} /> group{" "}
      <GroupLink id={id} /> <span class="dim">{facts.filter(Boolean).join(" · ")}</span>
    </p>
  );
}
