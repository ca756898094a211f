// The overview and the switcher, which exist only when `kraftside ui` serves several targets.
import { overviewPath, target, targetPath } from "../address";
import { stateLabel } from "../answer";
import { useAnswer } from "../live";
import { Outage } from "../outage";
import { Badge, severityTone, Title, type Tone } from "../parts";
import { describeFailure, fetchWithToken, isOutage } from "../server";
import { Table } from "../table";
import { shown } from "../words";

/** This mirrors answer.Cluster. */
interface Cluster {
  target: string;
  health: string;
  summary: string;
}

const load = async (): Promise<Cluster[]> => (await (await fetchWithToken(`${overviewPath}v1/targets`)).json()).clusters;

const tones: Record<string, Tone> = { unreachable: "bad", unknown: "warn" };

export function Clusters() {
  const { value, error } = useAnswer([], load);
  return (
    <main>
      <Title text="All clusters" />
      <Outage />
      {error && !isOutage(error) && <p role="alert">{describeFailure(error)}.</p>}
      {!error && (
        <div class="card">
          <Table
            label="Clusters"
            rows={value ?? []}
            empty="Loading…"
            columns={{
              Cluster: (c) => <a href={targetPath(c.target)}>{c.target}</a>,
              Health: (c) => <Badge tone={tones[c.health] ?? severityTone(c.health)}>{stateLabel(c.health)}</Badge>,
              Summary: (c) => shown(c.summary),
            }}
          />
        </div>
      )}
    </main>
  );
}

export function Switcher() {
  const { value } = useAnswer([], load, "once");
  const open = (name: string) => location.assign(name ? targetPath(name) : overviewPath);
  return (
    <select aria-label="Switch cluster" value={target} onChange={(e) => open(e.currentTarget.value)}>
      <option value="">All clusters</option>
      {(value?.map((c) => c.target) ?? [target]).map((name) => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
    </select>
  );
}
