// The time under the pointer, which all charts of a page mark together.
import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { clock, dated, day } from "../words";
import type { Period } from "./period";

export const cursor = signal<number>();

function clear() {
  cursor.value = undefined;
}

/** Returns the handlers for an element whose time axis is its first child that matches the selector. */
export function tracking(period: Period, axis: string) {
  const track = (e: PointerEvent & { currentTarget: Element }) => {
    const box = e.currentTarget.querySelector(axis)?.getBoundingClientRect();
    const part = box ? (e.clientX - box.left) / box.width : -1;
    cursor.value = part < 0 || part > 1 ? undefined : period.from + part * (period.to - period.from);
  };
  // A finger leaves as soon as it is lifted, and would have covered the values until then.
  return { onPointerMove: track, onPointerDown: track, onPointerLeave: (e: PointerEvent) => e.pointerType !== "touch" && clear() };
}

/** Returns the cursor's position as a fraction of the period, or undefined if it is outside. */
export function cursorIn({ from, to }: Period): number | undefined {
  const at = cursor.value;
  return at !== undefined && from <= at && at <= to ? (at - from) / (to - from) : undefined;
}

export function Crosshair({ period }: { period: Period }) {
  useEffect(() => clear, []);
  const part = cursorIn(period);
  return <div class="crosshair">{part !== undefined && <i style={{ left: `${100 * part}%` }} />}</div>;
}

/** Labels the crosshair on a time axis. The label shifts so that it never leaves the axis. */
export function CursorTime({ period }: { period: Period }) {
  const part = cursorIn(period);
  const format = period.to - period.from > day ? dated : clock;
  return part === undefined ? null : <b style={{ left: `${100 * part}%`, translate: `${-100 * part}%` }}>{format(cursor.value ?? 0)}</b>;
}
