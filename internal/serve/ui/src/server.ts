// Client for the /v1 API of the server that served the web UI.
import { signal } from "@preact/signals";
import { type Params, query } from "./address";
import type * as api from "./api";
import { utcOffset } from "./preferences";
import { shown } from "./words";

/** The bearer token. It is never persisted, so closing or reloading the tab discards it. */
export const token = signal("");
export const needsToken = signal(false);

/** The token of the running `kraftside ui`. It is empty if a sidecar serves the web UI, or if it was opened without the token. */
export const localToken = signal("");
/** Whether `kraftside ui` has refused a request, because this browser has not opened the URL with its token. */
export const needsLocalToken = signal(false);

const currentToken = () => localToken.peek() || token.peek();

/** An error response from the server. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly details: string[] = [],
  ) {
    super(message);
  }
}

/** Words the failure of a request, without a final period. A browser's own errors mean nothing to the user. */
export const describeFailure = (error: unknown) => (error instanceof Refusal ? shown(error.message) : "kraftside is not responding");

/** Reports whether a request has failed because of the server or the network, so that the same request may succeed later. */
export const isOutage = (error: unknown) => !(error instanceof Refusal) || error.status >= 500;

export async function refusal(response: Response): Promise<Refusal> {
  const said: api.Error | undefined = await response.json().catch(() => undefined);
  return new Refusal(response.status, said?.error?.message ?? `the server responded with status ${response.status}`, said?.error?.details);
}

/** Sends a request with the current token, and throws unless it succeeds. */
export async function fetchWithToken(url: string, init: RequestInit = {}): Promise<Response> {
  const sent = currentToken();
  const response = await fetch(url, { ...init, headers: sent ? { Authorization: `Bearer ${sent}` } : {} });
  if (response.ok) return response;
  if (response.status === 401 && sent === currentToken()) {
    const isLocal = response.headers.get("WWW-Authenticate")?.includes('realm="kraftside ui"');
    (isLocal ? needsLocalToken : needsToken).value = true;
  }
  throw await refusal(response);
}

export const request = (path: string, init?: RequestInit) => fetchWithToken(`v1/${path}`, init);

const patience = 30_000;

export async function ask<T>(path: string, params: Params = {}, body?: string): Promise<T> {
  const response = await request(path + query(params), { method: body ? "POST" : "GET", body, signal: AbortSignal.timeout(patience) });
  return response.json();
}

/** Fetches all pages of a group list. If any page is incomplete, so is the result. */
export async function askAll<T extends api.Groups | api.Whatif>(path: string, params: Params = {}, body?: string): Promise<T> {
  let all = await ask<T>(path, { ...params, limit: 1000 }, body);
  while (all.next) {
    const page = await ask<T>(path, { ...params, limit: 1000, after: all.next }, body);
    all = {
      ...all, // only the first page has a verdict
      ...(page.missing.length > all.missing.length ? page : all),
      groups: [...all.groups, ...page.groups],
      next: page.next,
      notCurrent: all.notCurrent ?? page.notCurrent,
    };
  }
  return all;
}

export async function explain(group: string, id?: string, epoch?: string): Promise<api.Explanation> {
  const e = await ask<api.Explanation>("explanation", { group, id, epoch, utcOffset: utcOffset() });
  // Deleted topics appear by ID in keys and sentences. Replace the IDs with readable names.
  let text = JSON.stringify(e);
  for (const [id, name] of Object.entries(e.formerTopics ?? {}))
    text = text.replaceAll(id, () => JSON.stringify(`former ${name}`).slice(1, -1));
  return JSON.parse(text);
}

/** Escapes text for a regular expression. */
export const literal = (text: string) => text.replace(/[\\.+*?()|[\]{}^$]/g, "\\$&");

/** Returns a case-insensitive regular expression that matches the text literally. */
export const containing = (text = "") => (text.trim() ? `(?i)${literal(text.trim())}` : undefined);

/** Returns a regular expression that matches only the given names. It omits very long names, which would not fit into a URL. */
export function exactly(names: string[]): string {
  const short = names.filter((name) => name.length <= 100);
  return short.length ? `^(${short.map(literal).join("|")})$` : "$.";
}
