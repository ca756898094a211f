// The form that adds a change to a plan, or replaces one.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type * as api from "../api";
import { useAnswer } from "../live";
import { ask, containing } from "../server";
import { count, shown } from "../words";
import { changeOf, type Field, isNumeric, kinds, textOf } from "./changes";

interface Props {
  /** The change to start from. */
  initial?: api.Change;
  submit: (change: api.Change) => void;
  /** The form's buttons. */
  children: ComponentChildren;
}

export function ChangeForm({ initial, submit, children }: Props) {
  const [kind, setKind] = useState(initial && kinds.has(initial.kind) ? initial.kind : "restartBroker");
  return (
    <form
      class="controls"
      onSubmit={(e) => {
        e.preventDefault();
        submit(changeOf(kind, new FormData(e.currentTarget)));
      }}
    >
      <label>
        Change
        <select value={kind} onChange={(e) => setKind(e.currentTarget.value)}>
          {[...kinds].map(([value, { name }]) => (
            <option key={value} value={value}>
              {name}
            </option>
          ))}
        </select>
      </label>
      {kinds.get(kind)?.fields.map((f) => (
        <Input key={f.name + f.label} field={f} initial={textOf(initial, f)} />
      ))}
      {children}
    </form>
  );
}

interface InputProps {
  field: Field;
  initial: string;
}

const maxInt32 = 2 ** 31 - 1;

const attributesOf = ({ name, ifEmpty, example }: Field) => ({ name, required: !ifEmpty, placeholder: ifEmpty ?? example });

function Input({ field, initial }: InputProps) {
  if (field.name === "broker") return <BrokerInput field={field} initial={initial} />;
  if (field.name === "topic") return <TopicInput field={field} initial={initial} />;
  if (field.name === "plan")
    return (
      <label class="whole">
        {field.label}
        <textarea {...attributesOf(field)} defaultValue={initial} spellcheck={false} />
      </label>
    );
  const limits = isNumeric(field)
    ? ({
        type: "number",
        min: field.name === "partition" ? 0 : 1,
        max: field.name === "throttle" ? Number.MAX_SAFE_INTEGER : maxInt32,
      } as const)
    : {};
  return (
    <label>
      {field.label}
      <input {...attributesOf(field)} {...limits} defaultValue={initial} />
    </label>
  );
}

function BrokerInput({ field, initial }: InputProps) {
  const { value } = useAnswer([], () => ask<api.BrokerList>("brokers"));
  const [chosen, setChosen] = useState(initial);
  const isListed = value?.brokers.some((b) => String(b.broker) === chosen);
  const otherwise = field.ifEmpty ? "" : value?.brokers[0]?.broker;
  return (
    <label>
      {field.label}
      <select
        name={field.name}
        required={!field.ifEmpty}
        value={isListed ? chosen : otherwise}
        onChange={(e) => setChosen(e.currentTarget.value)}
      >
        {field.ifEmpty && <option value="">{field.ifEmpty}</option>}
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

function TopicInput({ field, initial }: InputProps) {
  const [typed, setTyped] = useState(initial);
  const { value } = useAnswer([typed], () => ask<api.TopicList>("topics", { match: containing(typed), limit: 10, local: "true" }), "once");
  return (
    <>
      <label>
        {field.label}
        <input {...attributesOf(field)} value={typed} list="topics" autocomplete="off" onInput={(e) => setTyped(e.currentTarget.value)} />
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
