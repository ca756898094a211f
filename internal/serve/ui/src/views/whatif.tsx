// The editor that builds a plan, one change at a time.
import { useState } from "preact/hooks";
import { param } from "../address";
import type * as api from "../api";
import { useAnswer } from "../live";
import { Card, Title } from "../parts";
import { ask, containing } from "../server";
import { count, shown } from "../words";
import { addressOf, planOf, reassignment } from "./plan";
import { Prediction } from "./prediction";

const kinds = [
  { kind: "restartBroker", name: "Restart a broker", fields: ["broker"] },
  { kind: "rack", name: "Move a broker to another rack", fields: ["broker", "rack"] },
  { kind: "unregisterBroker", name: "Unregister a broker", fields: ["broker"] },
  { kind: "addPartitions", name: "Increase a topic's partition count", fields: ["topic", "partitions"] },
  { kind: "createTopic", name: "Create a topic", fields: ["topic", "partitions"] },
  { kind: "deleteTopic", name: "Delete a topic", fields: ["topic"] },
];

function describe({ kind, plan, ...fields }: api.Change): string {
  if (plan !== undefined) return "Reassign partitions from a file";
  const values = Object.entries(fields).map(([name, value]) => `${name} ${value === "" ? "none" : value}`);
  return shown(`${kinds.find((k) => k.kind === kind)?.name ?? kind}: ${values.join(", ")}`);
}

export function Whatif() {
  const { value: plan = [], error } = useAnswer([param("plan")], () => planOf(param("plan")), "once");
  const [refused, setRefused] = useState<Error>();
  const go = (next: (api.Change | Promise<api.Change>)[]) => {
    setRefused(undefined);
    Promise.all(next)
      .then(addressOf)
      .then((address) => location.assign(address), setRefused)
      .then(() => scrollTo(0, 0)); // the verdict is above the form
  };
  const problem = refused ?? error;
  return (
    <>
      <Title text="What if">
        <span class="dim">Nothing here changes the cluster. The plan is stored in the URL, so you can share it as a link.</span>
      </Title>
      {plan.length > 0 && (
        <Card title="Plan">
          <ol class="plan">
            {plan.map((change, i) => (
              <li key={i}>
                {describe(change)}{" "}
                <button type="button" aria-label={`Remove change ${i + 1}`} onClick={() => go(plan.toSpliced(i, 1))}>
                  Remove
                </button>
                {typeof change.plan === "string" && (
                  <details>
                    <summary>File contents</summary>
                    <textarea aria-label="File contents" readOnly value={change.plan} />
                  </details>
                )}
              </li>
            ))}
          </ol>
        </Card>
      )}
      {problem && (
        <p class="notice bad" role="alert">
          {problem.message}.
        </p>
      )}
      <div aria-live="polite" class="stack">
        {plan.length > 0 && <Prediction key={JSON.stringify(plan)} plan={plan} />}
      </div>
      <Card title="Add a change">
        <ChangeForm add={(change) => go([...plan, change])} />
        <FileDrop take={(file) => go([...plan, reassignment(file)])} />
      </Card>
    </>
  );
}

function ChangeForm({ add }: { add: (change: api.Change) => void }) {
  const [kind, setKind] = useState("restartBroker");
  const fields = kinds.find((k) => k.kind === kind)?.fields ?? [];
  const submit = (form: HTMLFormElement) => {
    const data = new FormData(form);
    const value = (name: string) => (name === "broker" || name === "partitions" ? Number(data.get(name)) : String(data.get(name)).trim());
    add({ kind, ...Object.fromEntries(fields.map((name) => [name, value(name)])) });
  };
  return (
    <form
      class="controls"
      onSubmit={(e) => {
        e.preventDefault();
        submit(e.currentTarget);
      }}
    >
      <label>
        Change
        <select value={kind} onChange={(e) => setKind(e.currentTarget.value)}>
          {kinds.map((k) => (
            <option key={k.kind} value={k.kind}>
              {k.name}
            </option>
          ))}
        </select>
      </label>
      {fields.includes("broker") && <BrokerField />}
      {fields.includes("rack") && (
        <label>
          New rack
          <input name="rack" placeholder="none" />
        </label>
      )}
      {fields.includes("topic") && <TopicField />}
      {fields.includes("partitions") && (
        <label>
          New partition count
          <input name="partitions" type="number" min={1} required />
        </label>
      )}
      <button type="submit" class="primary">
        Add to plan
      </button>
    </form>
  );
}

function BrokerField() {
  const { value } = useAnswer([], () => ask<api.BrokerList>("brokers"));
  return (
    <label>
      Broker
      <select name="broker" required>
        {value?.brokers.map((b) => (
          <option key={b.broker} value={b.broker}>
            {b.broker} ({shown(b.rack ?? "no rack")}
            {b.fenced && ", down"})
          </option>
        ))}
      </select>
    </label>
  );
}

function TopicField() {
  const [typed, setTyped] = useState("");
  const { value } = useAnswer([typed], () => ask<api.TopicList>("topics", { match: containing(typed), limit: 10, local: "true" }), "once");
  return (
    <>
      <label>
        Topic
        <input name="topic" list="topics" autocomplete="off" required onInput={(e) => setTyped(e.currentTarget.value)} />
      </label>
      <datalist id="topics">
        {value?.topics.map((t) => (
          <option key={t.name} value={t.name}>
            {count(t.partitions.length, "partition")}
          </option>
        ))}
      </datalist>
    </>
  );
}

function FileDrop({ take }: { take: (file: File) => void }) {
  const first = (files?: FileList | null) => files?.[0] && take(files[0]);
  return (
    <label
      class="drop"
      onDragOver={(e) => e.preventDefault()}
      onDrop={(e) => {
        e.preventDefault();
        first(e.dataTransfer?.files);
      }}
    >
      Or drop a kafka-reassign-partitions JSON file here
      <input
        type="file"
        onChange={(e) => {
          first(e.currentTarget.files);
          e.currentTarget.value = "";
        }}
      />
    </label>
  );
}
