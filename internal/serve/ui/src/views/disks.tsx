// A broker's log directories.
import type * as api from "../api";
import { Badge, Card } from "../parts";
import { Table } from "../table";
import type { Plot } from "../timeline/plot";
import { dated, minute, named, shown, size, spaced } from "../words";

const usedPercent = (d: api.Disk) => 100 * (1 - d.availableBytes / d.totalBytes);

/** Rounds down, so that only a disk without any free space shows 100%. */
const percent = (value: number) => `${Math.floor(value)}%`;

/** Returns the usage of the fullest log directory, or undefined if no size is known. */
export function fullestPercent(disks: api.Disk[] = []): number | undefined {
  const all = disks.filter((d) => d.totalBytes && !d.fault).map(usedPercent);
  return all.length ? Math.max(...all) : undefined;
}

export function describeFullest(disks?: api.Disk[]): string {
  const used = fullestPercent(disks);
  return used === undefined ? "not known" : percent(used);
}

const Fault = ({ fault }: api.Disk) =>
  fault ? <Badge tone="bad">{fault === "ioError" ? "I/O error" : shown(spaced(fault))}</Badge> : null;

/** Summarizes a broker's disks for a table cell. */
export function DiskSummary({ disks }: { disks?: api.Disk[] }) {
  const used = fullestPercent(disks);
  const fullest = disks?.find((d) => usedPercent(d) === used);
  const [fullAt] = disks?.flatMap((d) => d.fullAt ?? []).sort() ?? [];
  return (
    <>
      {fullest ? `${describeFullest(disks)} of ${size(fullest.totalBytes)}` : <span class="dim">not known</span>}{" "}
      {disks?.map((d) => (
        <Fault key={d.dir} {...d} />
      ))}
      {fullAt && <small>full at about {dated(fullAt).slice(5, 16)}</small>}
    </>
  );
}

export const Disks = ({ disks, disksReadAt }: api.BrokerDetail) => (
  <Card title="Log directories">
    <Table
      label="Log directories"
      rows={disks}
      empty="There is no recent reading. kraftside needs the broker's volume, or a running broker that permits DescribeLogDirs."
      numeric={["Used", "Free", "Size"]}
      columns={{
        Directory: (d) => (
          <>
            {named(d.dir)} <Fault {...d} />
          </>
        ),
        Used: (d) => (d.totalBytes ? percent(usedPercent(d)) : "–"),
        Free: (d) => (d.totalBytes ? size(d.availableBytes) : "–"),
        Size: (d) => (d.totalBytes ? size(d.totalBytes) : "–"),
        Forecast: (d) => (d.fullAt ? <strong>full at about {dated(d.fullAt).slice(0, 16)}</strong> : <span class="dim">none</span>),
      }}
    />
    {disksReadAt && <small>Read at {dated(disksReadAt)}. A disk has a forecast only while its growth would fill it within two days.</small>}
  </Card>
);

export const diskPlot = (history: api.DiskSpan[]): Plot => ({
  name: "Disk",
  what: "fullest directory",
  series: [{ kind: "value", steps: history.map((s) => ({ from: Date.parse(s.from), to: Date.parse(s.until), value: s.usedPercent })) }],
  format: percent,
  round: () => 100,
  overdueMs: minute,
});
