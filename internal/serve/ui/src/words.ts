// Formatting of numbers, times and names.
import { utc } from "./preferences";

export const second = 1000;
export const minute = 60 * second;
export const hour = 60 * minute;
export const day = 24 * hour;

const digits = new Intl.NumberFormat("en");
export const number = (n: number | null | undefined) => (n == null ? "–" : digits.format(n));
export const count = (n: number, one: string, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;

/** Formats a duration as the command line does, with at most two units. */
export function span(ms: number): string {
  const units = (large: number, name: string, small: number, rest: string) =>
    `${Math.floor(ms / large)} ${name}${ms % large >= small ? ` ${Math.floor((ms % large) / small)} ${rest}` : ""}`;
  if (ms < second) return `${Math.round(ms)} ms`;
  if (ms < 10 * second) return `${Math.floor(ms / 100) / 10} s`;
  if (ms < minute) return `${Math.floor(ms / second)} s`;
  if (ms < hour) return units(minute, "min", second, "s");
  return ms < day ? units(hour, "h", minute, "min") : units(day, "d", hour, "h");
}

/** Formats a number of bytes as the command line does. */
export function size(bytes: number): string {
  const unit = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), 4);
  return `${(bytes / 1024 ** unit).toFixed(unit && 1)} ${["B", "KiB", "MiB", "GiB", "TiB"][unit]}`;
}

export const rate = (perSecond: number) => (perSecond < 10 ? String(Number(perSecond.toPrecision(2))) : number(Math.round(perSecond)));

/** Formats a time in the selected time zone: 2026-11-29 22:47:24.139. */
export function stamp(at: number | string): string {
  const time = new Date(at);
  const shifted = new Date(time.getTime() - (utc.value ? 0 : time.getTimezoneOffset() * minute));
  return shifted.toISOString().slice(0, 23).replace("T", " ");
}

export const clock = (at: number | string) => stamp(at).slice(11, 19);
export const dated = (at: number | string) => stamp(at).slice(0, 19);

/** Reads a time as dated writes it, with or without seconds. It returns undefined for any other text. */
export function parseDated(text: string): string | undefined {
  if (!/^\d{4}-\d\d-\d\d \d\d:\d\d(:\d\d)?$/.test(text)) return undefined;
  return new Date(text.replace(" ", "T") + (utc.value ? "Z" : "")).toJSON() ?? undefined;
}

const escaped = (codeUnit: string) => `\\u${codeUnit.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;

/** Escapes invisible and bidirectional control characters in untrusted text, in the notation of the command line. */
export const shown = (text: string) => text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{DI}]/gu, (c) => c.split("").map(escaped).join(""));

const inUTC = /\b(\d{4}-\d\d-\d\d)(?: (\d\d:\d\d:\d\d) UTC(?![+-]\d)|T(\d\d:\d\d:\d\d)Z)/g;

/** Converts the times in kraftside's own sentences to the selected zone, because stored sentences use UTC. */
export const inZone = (text: string) =>
  text.replace(inUTC, (whole, date, time, isoTime) => {
    const at = Date.parse(`${date}T${time ?? isoTime}Z`);
    return Number.isNaN(at) ? whole : `${dated(at)} ${zoneName(new Date(at))}`;
  });

export const prose = (text: string) => inZone(shown(text));

export const named = (name: string) => (name.trim() ? shown(name) : `"${shown(name)}"`);

/** memberTimedOut becomes "member timed out". */
export const spaced = (kind: string) => kind.replace(/(?<=[a-z])[A-Z]/g, (c) => ` ${c.toLowerCase()}`);

const kindNames = new Map([
  ["stuck", "stalled"],
  ["crashLoop", "losing members"], // they may time out instead of crashing
  ["messagesLost", "messages deleted"], // they may have been consumed, but not committed
]);

/** Names a kind of finding. */
export const kindName = (kind: string) => kindNames.get(kind) ?? spaced(kind);

/** Names a lag state as the command line does. */
export const lagState = (state: string) => (state === "keepsUp" ? "keeping up" : spaced(state));

/** Formats numbers as ranges: 0-2,5. */
export function ranges(numbers: number[]): string {
  const sorted = numbers.toSorted((a, b) => a - b);
  const part = (n: number, i: number) => (sorted[i - 1] !== n - 1 ? `,${n}` : sorted[i + 1] !== n + 1 ? `-${n}` : "");
  return sorted.map(part).join("").slice(1);
}

export type Assignment = Record<string, number[]>;

export const partitions = (all: Assignment | null | undefined) =>
  Object.entries(all ?? {})
    .map(([topic, numbers]) => `${shown(topic)} ${ranges(numbers)}`)
    .join(", ");

interface Client {
  memberId: string;
  instanceId: string | null;
  clientId: string;
}

/** Names members by instance ID or client ID, and appends the end of the member ID if a name is ambiguous. */
export function callers(members: Client[]): (id: string) => string {
  const names = new Map<string, string>();
  for (const [name, alike] of Map.groupBy(members, (m) => m.instanceId ?? (m.clientId || m.memberId))) {
    for (const m of alike) names.set(m.memberId, alike.length > 1 ? `${name} …${m.memberId.slice(-8)}` : name);
  }
  return (id) => named(names.get(id) ?? id);
}

export const host = (address: string) => shown(address.replace(/^\//, ""));

/** Quotes a name for a POSIX shell. */
export const shellWord = (name: string) => (/^[\w@%+=:,./][\w@%+=:,./-]*$/.test(name) ? name : `'${shown(name).replaceAll("'", `'\\''`)}'`);

/** Names the selected time zone as the server does: UTC+01:00. */
export function zoneName(at = new Date()): string {
  const offset = utc.value ? 0 : -at.getTimezoneOffset();
  const digits = (n: number) => String(Math.floor(n)).padStart(2, "0");
  return offset ? `UTC${offset < 0 ? "-" : "+"}${digits(Math.abs(offset) / 60)}:${digits(Math.abs(offset) % 60)}` : "UTC";
}

/** A hash is worth showing only if it announces or explains something. */
export const notableVerdicts = ["stale", "pending", "drift"];
