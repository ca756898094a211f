// The editor that builds a plan, one change at a time.
import { useEffect, useRef, useState } from "preact/hooks";
import { param } from "../address";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Card, Title } from "../parts";
import { askAll, describeFailure, isOutage } from "../server";
import { useVerdict } from "../verdict";
import { ChangeForm } from "./change-form";
import { describeChange } from "./changes";
import { addressOf, planOf, reassignment } from "./plan";
import { Prediction } from "./prediction";

export function Whatif({ status }: { status: Answer<api.Status> }) {
  const { value: plan = [], error } = useAnswer([param("plan")], () => planOf(param("plan")), "once");
  return (
    <>
      <Title text="What if">
        <span class="dim">Nothing here changes the cluster. The plan is stored in the URL, so you can share it as a link.</span>
      </Title>
      {error && <Refused text={describeFailure(error)} />}
      <Editor plan={plan} problems={status.value?.findings} />
    </>
  );
}

const Refused = ({ text }: { text: string }) => (
  <p class="notice bad" role="alert">
    {text}.
  </p>
);

/** Returns why the server has refused a plan, and the index of the change that it names, or else of the last one. */
function faultOf(error: Error | undefined, last: number): { index: number; text: string } | undefined {
  if (!error || isOutage(error)) return undefined;
  const [, position, text] = /change (\d+) \(".*?"\): (.*)/.exec(describeFailure(error)) ?? [];
  return text
    ? { index: Number(position) - 1, text: `Change ${position} cannot be checked: ${text}` }
    : { index: last, text: describeFailure(error) };
}

function Editor({ plan, problems }: { plan: api.Change[]; problems?: api.Finding[] }) {
  const text = JSON.stringify(plan);
  const [checks, setChecks] = useState(0);
  const predicted = useVerdict([text, checks], plan.length ? () => askAll<api.Whatif>("whatif", {}, text) : undefined);
  const fault = faultOf(predicted.answer.error, plan.length - 1);
  const [chosen, setChosen] = useState<number>();
  const [tooLarge, setTooLarge] = useState<Error>();
  useEffect(() => setChosen(undefined), [text]);
  const form = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (chosen !== undefined) form.current?.querySelector("select")?.focus();
  }, [chosen]);
  // The form corrects a change that was refused, because no other change can make the plan valid.
  const edited = chosen ?? fault?.index;
  const go = async (next: (api.Change | Promise<api.Change>)[]) => {
    try {
      location.assign(await addressOf(await Promise.all(next)));
      setChosen(undefined);
      setTooLarge(undefined);
    } catch (error) {
      setTooLarge(error as Error);
    }
    scrollTo(0, 0); // the verdict is above the form
  };
  const put = (change: api.Change | Promise<api.Change>) =>
    go([...plan.slice(0, edited), change, ...(edited === undefined ? [] : plan.slice(edited + 1))]);
  return (
    <>
      {plan.length > 0 && <Plan plan={plan} edit={setChosen} remove={(index) => go(plan.toSpliced(index, 1))} />}
      {tooLarge && <Refused text={describeFailure(tooLarge)} />}
      {fault && <Refused text={fault.text} />}
      {plan.length > 0 && !fault && <Prediction {...predicted} problems={problems} checkAgain={() => setChecks(checks + 1)} />}
      <div ref={form}>
        <Card title={edited === undefined ? "Add a change" : `Correct change ${edited + 1}`}>
          <ChangeForm key={edited === undefined || `${edited} ${text}`} initial={plan[edited ?? -1]} submit={put}>
            <button type="submit" class="primary">
              {edited === undefined ? "Add to plan" : `Replace change ${edited + 1}`}
            </button>
            {chosen !== undefined && (
              <button type="button" onClick={() => setChosen(undefined)}>
                Cancel
              </button>
            )}
          </ChangeForm>
          <FileDrop take={(file) => put(reassignment(file))} />
        </Card>
      </div>
    </>
  );
}

const Plan = ({ plan, edit, remove }: { plan: api.Change[]; edit: (index: number) => void; remove: (index: number) => void }) => (
  <Card title="Plan">
    <ol class="plan">
      {plan.map((change, i) => (
        <li key={i}>
          {describeChange(change)}{" "}
          <button type="button" aria-label={`Edit change ${i + 1}`} onClick={() => edit(i)}>
            Edit
          </button>{" "}
          <button type="button" aria-label={`Remove change ${i + 1}`} onClick={() => remove(i)}>
            Remove
          </button>
        </li>
      ))}
    </ol>
  </Card>
);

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
