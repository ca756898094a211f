// The kinds of changes in a plan, and their fields as the user sees them.
import type * as api from "../api";
import { parseDated, shown } from "../words";

export interface Field {
  name: Exclude<keyof api.Change, "kind">;
  label: string;
  /** Says what an empty field means. A field without it is required. */
  ifEmpty?: string;
  example?: string;
}

const broker: Field = { name: "broker", label: "Broker" };
const topic: Field = { name: "topic", label: "Topic" };
const partitions: Field = { name: "partitions", label: "New partition count" };

export const kinds = new Map<string, { name: string; fields: Field[] }>([
  ["restartBroker", { name: "Restart a broker", fields: [broker] }],
  ["failRack", { name: "Lose a rack", fields: [{ name: "rack", label: "Rack" }] }],
  [
    "setConfig",
    {
      name: "Change a setting",
      fields: [
        { name: "name", label: "Setting", example: "retention.ms" },
        { name: "value", label: "New value", ifEmpty: "(the default)" },
        { ...topic, ifEmpty: "empty for a broker setting" },
        { ...broker, ifEmpty: "all" },
      ],
    },
  ],
  [
    "resetOffsets",
    {
      name: "Reset a group's offsets",
      fields: [
        { name: "group", label: "Group" },
        { name: "to", label: "Reset to", example: "earliest, latest, 1200, +10, 2027-01-31 09:00" },
        { ...topic, ifEmpty: "all" },
        { name: "partition", label: "Partition", ifEmpty: "all" },
      ],
    },
  ],
  [
    "reassign",
    {
      name: "Reassign partitions",
      fields: [
        { name: "plan", label: "Reassignment JSON" },
        { name: "throttle", label: "Throttle (bytes/s)", ifEmpty: "none" },
      ],
    },
  ],
  ["electLeaders", { name: "Elect the preferred leaders", fields: [] }],
  ["rack", { name: "Move a broker to another rack", fields: [broker, { name: "rack", label: "New rack", ifEmpty: "none" }] }],
  ["unregisterBroker", { name: "Unregister a broker", fields: [broker] }],
  ["addPartitions", { name: "Increase a topic's partition count", fields: [topic, partitions] }],
  ["createTopic", { name: "Create a topic", fields: [topic, partitions] }],
  ["deleteTopic", { name: "Delete a topic", fields: [topic] }],
  ["moveCoordinator", { name: "Move a coordinator", fields: [{ name: "partition", label: "Offsets partition" }, broker] }],
  ["upgrade", { name: "Upgrade Kafka", fields: [{ name: "from", label: "From release", example: "3.9" }] }],
  ["downgrade", { name: "Downgrade Kafka", fields: [{ name: "to", label: "To release", example: "4.0" }] }],
]);

export const isNumeric = (f: Field) => ["broker", "partitions", "partition", "throttle"].includes(f.name);

/** Returns a field's value as the user would type it. A link may hold a reassignment as an object. */
export function textOf(change: api.Change | undefined, f: Field): string {
  const value = change?.[f.name] ?? "";
  return typeof value === "object" ? JSON.stringify(value, undefined, 1) : String(value);
}

export function describeChange(change: api.Change): string {
  const { name, fields = [] } = kinds.get(change.kind) ?? { name: "An unknown change" };
  const given = fields.filter((f) => f.name === "value" || (f.name !== "plan" && change[f.name] !== undefined));
  const values = given.map((f) => `${f.label.toLowerCase()} ${textOf(change, f) || f.ifEmpty}`);
  return shown(values.length ? `${name}: ${values.join(", ")}` : name);
}

export function changeOf(kind: string, form: FormData): api.Change {
  const entries = (kinds.get(kind)?.fields ?? []).flatMap((f) => {
    const text = String(form.get(f.name)).trim();
    if (!text && f.name !== "rack") return []; // an empty rack removes the broker's rack
    return [[f.name, isNumeric(f) ? Number(text) : (f.name === "to" && parseDated(text)) || text]];
  });
  return { kind, ...Object.fromEntries(entries) };
}
