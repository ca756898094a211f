// Client for the routes with which `kraftside ui` reads the application's side, on the user's machine.
import { amend, type Params, param, query, target } from "./address";
import type * as api from "./api";
import { utcOffset } from "./preferences";
import { fetchWithToken, localToken, needsLocalToken, refusal } from "./server";

const storageKey = "kraftside.localToken";

async function post<T>(path: string, secret: string, body?: Blob): Promise<T> {
  const response = await fetch(`/-/local/${path}`, { method: "POST", headers: { Authorization: `Bearer ${secret}` }, body });
  if (!response.ok) throw await refusal(response);
  return response.json();
}

/** Takes the token from the URL, or from the tab that was opened with it, because an alert's link opens another tab. */
export async function signIn() {
  const given = param("token");
  if (given) amend({ token: undefined });
  try {
    const secret = given ?? localStorage.getItem(storageKey);
    if (!secret) return;
    localToken.value = await post<string>("token", secret);
    needsLocalToken.value = false;
    localStorage.setItem(storageKey, localToken.value);
  } catch {} // the token is from an earlier run, or the browser stores nothing
}

// Pasting the printed URL into this tab changes only the fragment, and opening it in another tab changes the storage.
addEventListener("hashchange", () => param("token") && signIn());
addEventListener("storage", (e) => e.key === storageKey && signIn());

const explain = (params: Params, body?: Blob) =>
  post<api.Document>(`explain${query({ ...params, target, utcOffset: utcOffset() })}`, localToken.peek(), body);

export const explainWithPods = (group: string) => explain({ group });

/** The demo serves the answer with its recorded pods. Any other server has none. */
export async function explainWithRecordedPods(group: string): Promise<api.Document | undefined> {
  const response = await fetchWithToken(`-/recorded-pods${query({ group, utcOffset: utcOffset() })}`).catch(() => undefined);
  return response?.json();
}

export const explainWithLog = (group: string, log: Blob) => explain({ group, log: 1 }, log);

/** Renders a document on the user's machine, because the application's side must not reach a sidecar. */
export async function markdownOf(document: api.Document): Promise<string> {
  const body = new Blob([JSON.stringify(document)]);
  if (localToken.peek()) return post("markdown", localToken.peek(), body);
  return (await fetchWithToken("-/markdown", { method: "POST", body })).json();
}

/** For each group, the displayed answer that includes the application's side. A copy must name the same cause. */
export const shownAnswers = new Map<string, api.Section>();
