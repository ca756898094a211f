// The tooltip of the hovered or focused mark.
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { useAnswer } from "../live";
import { explain } from "../server";
import { count, shown } from "../words";
import type { Change } from "./marks";

export const pointed = signal<{ at: DOMRect; tip: ComponentChildren; changes?: Change[] }>();

export function leave() {
  pointed.value = undefined;
}

/** Returns the event handlers that show a tooltip. The chart draws lines from the given changes to their rebalances. */
export function pointable(tip: () => ComponentChildren, changes?: Change[]) {
  const enter = (e: { currentTarget: Element; buttons?: number }) => {
    if (!e.buttons) pointed.value = { at: e.currentTarget.getBoundingClientRect(), tip: tip(), changes };
  };
  return { onPointerEnter: enter, onFocus: enter, onPointerLeave: leave, onBlur: leave, onClick: leave };
}

addEventListener("keydown", (e) => e.key === "Escape" && leave());

const width = 420;

export function Tip() {
  useEffect(() => leave, []);
  const p = pointed.value;
  // A change's tooltip goes above its mark, where it does not hide the lines.
  const above = p && p.at.top > (p.changes ? 130 : innerHeight - 200);
  return (
    <div aria-live="polite">
      {p?.tip && (
        <div
          class="tip"
          role="tooltip"
          style={{
            left: `${Math.max(8, Math.min(p.at.left, innerWidth - width - 8))}px`,
            ...(above ? { bottom: `${innerHeight - p.at.top + 6}px` } : { top: `${p.at.bottom + 6}px` }),
          }}
        >
          {p.tip}
        </div>
      )}
    </div>
  );
}

export function Sentence(p: { group: string; id: string; meanwhile: string }) {
  const { value, current } = useAnswer([p.id], () => explain(p.group, p.id), "once");
  return <>{value && current ? shown(value.words.sentence) : p.meanwhile}</>;
}

export const summaryOf = (c: Change) => shown(c.summary) + (c.moreChanges ? `, and ${count(c.moreChanges, "more change")}` : "");

export const effectOf = ({ setOff }: Change) =>
  setOff.length ? `triggered ${count(setOff.length, "rebalance")} in ${count(new Set(setOff.map((s) => s.lane)).size, "group")}` : "";
