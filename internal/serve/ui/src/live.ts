// Keeps responses up to date. Events only trigger a refetch, so a lost event never causes wrong data.
import { effect, signal } from "@preact/signals";
import { createParser } from "eventsource-parser";
import { useEffect, useRef, useState } from "preact/hooks";
import { isOverview } from "./address";
import { utc } from "./preferences";
import { isOutage, needsLocalToken, needsToken, request } from "./server";

export const listening = signal(false);
const visible = signal(!document.hidden);
let events = 0;

document.addEventListener("visibilitychange", () => {
  visible.value = !document.hidden;
});

/** Makes all responses refresh as soon as their load allows. */
export const refreshSoon = () => events++;

const pause = (ms: number) => new Promise((done) => setTimeout(done, ms));

// EventSource cannot send a token.
async function listen(stop: AbortSignal) {
  const parser = createParser({ onEvent: refreshSoon });
  const response = await request("events?scope=cluster", { signal: stop });
  listening.value = true;
  await response.body?.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write: (text) => parser.feed(text) }));
}

async function keepListening(stop: AbortSignal) {
  while (!stop.aborted) {
    await listen(stop).catch(() => {}); // the regular requests report the error
    if (listening.peek()) refreshSoon(); // the server may have stopped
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

/** "once" stops as soon as the server has responded. "often" waits only as long as the load requires. */
type Pace = "once" | "often";

/** Waits for an event, or until the lag may have changed. Slower responses lead to longer waits, to limit the load. */
async function rest(took: number, seen: number, stop: AbortSignal, pace?: Pace) {
  const due = performance.now() + Math.min(Math.max(5000, 30 * took), pace === "often" ? 5000 : 60_000);
  await pause(Math.min(Math.max(1000, 10 * took), 20_000));
  while (!stop.aborted && (!visible.peek() || (events === seen && performance.now() < due))) await pause(200);
}

export interface Answer<T> {
  /** The last successful response, which may belong to the previous request. */
  value?: T;
  /** When that response was requested, on the browser's clock. */
  at?: number;
  error?: Error;
  /** Whether the value or error belongs to the current request. */
  current: boolean;
}

/** The displayed answers whose last request met an outage. One banner reports them all. */
export const outages = signal<Omit<Answer<unknown>, "current">[]>([]);

/** Loads a response and keeps it up to date. A change of the key starts a new request. */
export function useAnswer<T>(key: unknown[], load: () => Promise<T>, pace?: Pace): Answer<T> {
  const question = JSON.stringify([key, utc.value]);
  const [got, setGot] = useState<Omit<Answer<T>, "current"> & { question?: string }>({});
  const newest = useRef(load);
  newest.current = load;
  useEffect(() => {
    const stop = new AbortController();
    const follow = async () => {
      while (!stop.signal.aborted) {
        const [began, at, seen] = [performance.now(), Date.now(), events];
        const next = await newest.current().then((value) => ({ value, at, error: undefined }), failure);
        if (!stop.signal.aborted) setGot((last) => ({ ...last, ...next, question }));
        if (pace === "once" && !(next.error && isOutage(next.error))) return;
        await rest(performance.now() - began, seen, stop.signal, pace);
      }
    };
    void follow();
    return () => stop.abort();
  }, [question, pace]);
  const isFailing = got.error !== undefined && isOutage(got.error);
  useEffect(() => {
    if (isFailing) refreshSoon(); // the other answers may be outdated too
  }, [isFailing]);
  useEffect(() => {
    if (!isFailing) return;
    outages.value = [...outages.peek(), got];
    return () => {
      outages.value = outages.peek().filter((other) => other !== got);
    };
  }, [got]);
  return { ...got, current: got.question === question };
}

/** Keeps the last response during an outage, but discards it after a client error such as 404. */
const failure = (error: Error) => (isOutage(error) ? { error } : { error, value: undefined });

/** Returns the browser's time, and renders the component again every second. */
export function useNow(): number {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}
