// Pans and zooms the time range by drag, pinch, wheel and keys. The browser handles vertical scrolling of the lanes.
import { DragGesture, PinchGesture } from "@use-gesture/vanilla";
import { moved, type Period, zoomed } from "./period";

export type Move = (change: (p: Period) => Period) => void;

const keys: Record<string, (p: Period) => Period> = {
  ArrowLeft: (p) => moved(p, -0.2),
  ArrowRight: (p) => moved(p, 0.2),
  "+": (p) => zoomed(p, 0.5),
  "=": (p) => zoomed(p, 0.5),
  "-": (p) => zoomed(p, 2),
};

/** Attaches gesture handlers to a chart whose axis spans the period. Returns a function that removes them. */
export function listen(chart: HTMLElement, axis: HTMLElement, move: Move): () => void {
  const pan = (pixels: number) => pixels && move((p) => moved(p, pixels / axis.clientWidth));
  const zoom = (times: number, x: number) => move((p) => zoomed(p, times, (x - axis.getBoundingClientRect().left) / axis.clientWidth));
  const drag = new DragGesture(chart, (s) => s.tap || s.pinching || pan(-s.delta[0]), {
    axis: "x",
    filterTaps: true,
    pointer: { keys: false, capture: false },
  });
  const pinch = new PinchGesture(
    chart,
    ({ movement: [scale], origin: [x], memo = 1 }) => {
      zoom(memo / scale, x);
      return scale;
    },
    { pinchOnWheel: false },
  );
  const stop = new AbortController();
  const wheel = (e: WheelEvent) => {
    if (e.ctrlKey || e.metaKey) zoom(2 ** Math.min(Math.max(e.deltaY / 50, -0.5), 0.5), e.clientX);
    else if (Math.abs(e.deltaX) > Math.abs(e.deltaY)) pan(e.deltaX);
    else return;
    e.preventDefault();
  };
  const key = (e: KeyboardEvent) => {
    const change = keys[e.key];
    if (!change || e.ctrlKey || e.metaKey || e.altKey) return;
    e.preventDefault();
    chart.focus(); // the focused mark may move out of view
    move(change);
  };
  chart.addEventListener("wheel", wheel, { passive: false, signal: stop.signal });
  chart.addEventListener("keydown", key, { signal: stop.signal });
  chart.addEventListener("dragstart", (e) => e.preventDefault(), { signal: stop.signal });
  return () => {
    drag.destroy();
    pinch.destroy();
    stop.abort();
  };
}
