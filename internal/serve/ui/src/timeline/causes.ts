/** Cause kinds, grouped by the color that they share. Red, amber and green are reserved for severities. */
export const families = [
  { name: "topic or rack change", hue: "hue0", kinds: ["metadata", "regexResolved"] },
  { name: "member joined", hue: "hue1", kinds: ["memberJoined"] },
  { name: "member left or timed out", hue: "hue2", kinds: ["memberLeft", "memberTimedOut"] },
  { name: "other or unknown", hue: "grey", kinds: [] },
];

const hues = new Map(families.flatMap((f) => f.kinds.map((kind) => [kind, f.hue])));

export const hueOf = (cause: string) => hues.get(cause) ?? "grey";
