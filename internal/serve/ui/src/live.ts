// Keeps responses up to date. Events only trigger a refetch, so a lost event never causes wrong data.
import { effect, signal } from "@preact/signals";
import { createParser } from "eventsource-parser";
import { useEffect, useRef, useState } from "preact/hooks";
import { isOverview } from "./address";
import { utc } from "./preferences";
import { needsLocalToken, needsToken, Refusal, request } from "./server";

export const listening = signal(false);
const visible = signal(!document.hidden);
let events = 0;

document.addEventListener("visibilitychange", () => {
  visible.value = !document.hidden;
});

const pause = (ms: number) => new Promise((done) => setTimeout(done, ms));

// EventSource cannot send a token.
async function listen(stop: AbortSignal) {
  const parser = createParser({ onEvent: () => events++ });
  const response = await request("events?scope=cluster", { signal: stop });
  listening.value = true;
  await response.body?.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write: (text) => parser.feed(text) }));
}

async function keepListening(stop: AbortSignal) {
  while (!stop.aborted) {
    await listen(stop).catch(() => {}); // the regular requests report the error
    listening.value = false;
    await pause(3000);
  }
}

// Browsers allow six connections per server across all tabs, so a hidden tab releases its connection.
effect(() => {
  const stop = new AbortController();
  if (visible.value && !needsToken.value && !needsLocalToken.value && !isOverview) void keepListening(stop.signal);
  return () => stop.abort();
});

/** Waits for an event, or until the lag may have changed. Slower responses lead to longer waits, to limit the load. */
async function rest(took: number, seen: number, stop: AbortSignal) {
  const due = performance.now() + Math.min(Math.max(5000, 30 * took), 60_000);
  await pause(Math.min(Math.max(1000, 10 * took), 20_000));
  while (!stop.aborted && (!visible.peek() || (events === seen && performance.now() < due))) await pause(200);
}

export interface Answer<T> {
  /** The last successful response, which may belong to the previous request. */
  value?: T;
  error?: Error;
  /** Whether the value or error belongs to the current request. */
  current: boolean;
}

/** Loads a response and keeps it up to date. A change of the key starts a new request. */
export function useAnswer<T>(key: unknown[], load: () => Promise<T>, once?: "once"): Answer<T> {
  const question = JSON.stringify([key, utc.value]);
  const [got, setGot] = useState<{ value?: T; error?: Error; question?: string }>({});
  const newest = useRef(load);
  newest.current = load;
  useEffect(() => {
    const stop = new AbortController();
    const follow = async () => {
      while (!stop.signal.aborted) {
        const [began, seen] = [performance.now(), events];
        const next = await newest.current().then((value) => ({ value }), failure);
        if (!stop.signal.aborted) setGot((last) => ({ value: last.value, ...next, question }));
        if (once) return;
        await rest(performance.now() - began, seen, stop.signal);
      }
    };
    void follow();
    return () => stop.abort();
  }, [question, once]);
  return { ...got, current: got.question === question };
}

/** Keeps the last response while the server is unavailable, but discards it after a client error such as 404. */
const failure = (error: Error) => (error instanceof Refusal && error.status < 500 ? { error, value: undefined } : { error });
