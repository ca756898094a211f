// Keeps answers up to date. Events only say when to ask again, so one that is lost makes no answer wrong.
import { effect, signal } from "@preact/signals";
import { createParser } from "eventsource-parser";
import { useEffect, useRef, useState } from "preact/hooks";
import { utc } from "./preferences";
import { needsToken, Refusal, request } from "./server";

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
    await listen(stop).catch(() => {}); // the answers say what is wrong
    listening.value = false;
    await pause(3000);
  }
}

// A browser has six connections to a server, for all its tabs. So one that is hidden gives its own back.
effect(() => {
  const stop = new AbortController();
  if (visible.value && !needsToken.value) void keepListening(stop.signal);
  return () => stop.abort();
});

/** Waits for an event, or until lag may be another one. The longer an answer took, the longer the sidecar is left alone. */
async function rest(took: number, seen: number, stop: AbortSignal) {
  const due = performance.now() + Math.min(Math.max(5000, 30 * took), 60_000);
  await pause(Math.min(Math.max(1000, 10 * took), 20_000));
  while (!stop.aborted && (!visible.peek() || (events === seen && performance.now() < due))) await pause(200);
}

export interface Answer<T> {
  /** The last good one, which may be of the question before. */
  value?: T;
  error?: Error;
  /** Whether it is of the present question. */
  current: boolean;
}

/** The answer to a question, which is another one when its key is. */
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

/** While the server is away the last answer stays. It does not if the server says that there is none. */
const failure = (error: Error) => (error instanceof Refusal && error.status < 500 ? { error, value: undefined } : { error });
