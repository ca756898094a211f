import { count, number } from "./words";

/** A shorter history than fewest minutes does not fill the width. */
const [fewest, step, height] = [8, 6, 20];

/** Draws a group's lag in messages, one bar per minute. A negative value is a minute that was not measured. */
export function Sparkline({ peaks, keepsUp }: { peaks?: number[]; keepsUp?: boolean }) {
  if (!peaks?.some((peak) => peak >= 0)) return null;
  const most = Math.max(...peaks);
  // The few messages between two commits would otherwise fill the height.
  const scale = ((keepsUp ? 0.25 : 1) * (height - 1)) / Math.max(most, 1);
  const bar = (peak: number, i: number) => (peak < 0 ? "" : `M${i * step},${height}v${-1 - peak * scale}h${step - 1}V${height}Z`);
  return (
    <svg
      class={keepsUp ? "sparkline calm" : "sparkline"}
      viewBox={`0 0 ${Math.max(peaks.length, fewest) * step} ${height}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={`Lag in the last ${count(peaks.length, "minute")}: peak ${number(most)} messages`}
    >
      <path d={peaks.map(bar).join("")} />
    </svg>
  );
}
