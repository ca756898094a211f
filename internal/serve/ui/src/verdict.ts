// Keeps the verdict on a plan up to date, and tells when it may no longer hold.
import { signal } from "@preact/signals";
import type * as api from "./api";
import { type Answer, refreshSoon, useAnswer } from "./live";
import { describeFailure, Refusal } from "./server";
import { second } from "./words";

/** Sums up the parts of the status on which a verdict rests. */
const condition = signal<string>();

export function noteCondition(status?: api.Status) {
  if (!status) return;
  const h = status.health;
  const next = JSON.stringify([
    status.findings?.map((f) => [f.kind, f.subject, f.severity]),
    status.attention?.count,
    status.recentChanges?.[0]?.offset,
    status.notCurrent?.length,
    [h?.leaderless, h?.underMinIsr, h?.underReplicated, h?.offlineDirectory].map((partitions) => partitions?.count),
    h?.brokersDown.map((b) => b.broker),
    h?.quorum?.voters.map((v) => v.state),
  ]);
  if (next === condition.peek()) return;
  if (condition.peek() !== undefined) refreshSoon();
  condition.value = next;
}

const maxAge = 15 * second;

export interface Verdict extends api.Safety {
  /** When the verdict was requested. It is absent if the request failed. */
  at?: number;
  /** The cluster's condition at that time. It is absent if the status had not been loaded. */
  condition?: string;
}

/** Reports whether a verdict may no longer hold, because it is old or the cluster has changed since. */
export const isOutdated = (v: Verdict, now: number) =>
  v.at !== undefined && (now - v.at > maxAge || (v.condition !== undefined && v.condition !== condition.value));

/** Loads a response that has verdicts, and adds what isOutdated needs. */
export const withCondition = async <T>(load: () => Promise<T>) => ({ at: Date.now(), condition: condition.peek(), response: await load() });

const unknown = (reason: string): Verdict => ({ verdict: "unknown", reason, checks: [] });

/** Returns the verdict that replaces the last one after a request has failed. */
export const failedWith = (error: unknown) =>
  unknown(error instanceof Refusal ? `The check failed: ${describeFailure(error)}.` : `${describeFailure(error)}.`);

/** The last request for a verdict. Each walks all partitions on every sidecar, so a page sends one at a time. */
let queue: Promise<unknown> = Promise.resolve();

/** The verdict is undefined until the first response for the key, and without a way to load it. */
export function useVerdict(key: unknown[], load?: () => Promise<api.Whatif>): { answer: Answer<api.Whatif>; verdict?: Verdict } {
  const { value, error, current } = useAnswer(
    key,
    async () => {
      if (!load) return undefined;
      const response = queue.then(() => withCondition(load));
      queue = response.catch(() => {}); // useAnswer handles the error
      return response;
    },
    "often",
  );
  if (!current || !load) return { answer: { current } };
  if (error || !value) return { answer: { error, current }, verdict: failedWith(error) };
  const { response: whatif, ...asked } = value;
  return { answer: { value: whatif, current }, verdict: { ...(whatif.safety ?? unknown("The response has no verdict.")), ...asked } };
}
