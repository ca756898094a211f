// The facts about a stall that hold whatever its cause, and what happened to each owner of its partitions.
import type * as api from "../api";
import { Card, Lines } from "../parts";
import { Table } from "../table";
import { callers, clock, count, host, shown, span } from "../words";

function ownedFor({ from, until }: api.Attempt): string {
  if (!until) return "still a member";
  return from ? span(Date.parse(until) - Date.parse(from)) : `until ${clock(until)}`;
}

export function Comparison({ scope, change, outcome, attempts = [], omittedAttempts }: api.Comparison) {
  const facts = [scope, change, outcome].filter(Boolean).join(" ");
  if (!facts && !attempts.length) return null;
  const call = callers(attempts.map((a) => ({ ...a, instanceId: a.instanceId ?? null })));
  return (
    <Card title="Comparison">
      {facts && <Lines of={[facts]} />}
      {attempts.length > 0 && (
        <Table
          label="Attempts"
          rows={attempts}
          columns={{
            Owner: (a) => call(a.memberId),
            Host: (a) => host(a.host),
            Assigned: (a) => (a.from ? clock(a.from) : "not known"),
            "Owned for": ownedFor,
            "Advanced elsewhere": (a) => shown(a.advancedElsewhere),
          }}
        />
      )}
      {omittedAttempts && <small>Not listed: {count(omittedAttempts, "attempt")} after the first.</small>}
    </Card>
  );
}
