// Sorts table rows by what a column shows.
import { type ComponentChildren, isValidElement } from "preact";
import { day, hour, minute, second } from "./words";

/** Returns the text of a cell without rendering it. The components in a cell must therefore not use hooks. */
function textOf(node: ComponentChildren): string {
  if (Array.isArray(node)) return node.map(textOf).join("");
  if (!isValidElement(node)) return typeof node === "string" || typeof node === "number" ? String(node) : "";
  return textOf(typeof node.type === "string" ? node.props.children : (node.type as (p: object) => ComponentChildren)(node.props));
}

const units: Record<string, number> = { ms: 1, s: second, min: minute, h: hour, d: day };
const duration = /\b(\d+(?:\.\d+)?) (ms|s|min|h|d)\b(?: (\d+) (s|min|h)\b)?/g;
const inMs = (_: string, a: string, unit: string, b = "0", smaller = "") =>
  String(Math.round(Number(a) * (units[unit] ?? 0) + Number(b) * (units[smaller] ?? 0)));

/** Rewrites durations and grouped digits as plain numbers, which the collator compares by value. */
const keyOf = (text: string) => text.replace(/^at least |^≥ |^not known$|(?<=\d),(?=\d{3})/g, "").replace(duration, inMs);

const collator = new Intl.Collator("en", { numeric: true });

export function sortedBy<T>(rows: T[], cell: (row: T) => ComponentChildren, descending: boolean): T[] {
  const keyed = rows.map((row) => ({ row, key: keyOf(textOf(cell(row))) }));
  return keyed.sort((a, b) => (descending ? -1 : 1) * collator.compare(a.key, b.key)).map(({ row }) => row);
}
