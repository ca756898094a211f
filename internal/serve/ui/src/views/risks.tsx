// What will cause an outage or a loss, as `kraftside risks` lists it.
import type { ComponentChildren } from "preact";
import { Command } from "../answer";
import type * as api from "../api";
import { type Answer, useAnswer } from "../live";
import { Answered, BrokerLink, Card, GroupLink, Lines, lacks, Title, TopicLink } from "../parts";
import { ask } from "../server";
import { failedWith, type Verdict, withCondition } from "../verdict";
import { count, prose } from "../words";
import { VerdictBadge } from "./safety";

export function Risks() {
  const { value, error, current } = useAnswer([], () => withCondition(() => ask<api.RiskList>("risks")), "often");
  const answer: Answer<api.RiskList> = { value: value?.response, error, current };
  const brokers = useAnswer([], () => ask<api.BrokerList>("brokers")).value?.brokers.map((b) => b.broker) ?? [];
  return (
    <>
      <Title text="Risks">
        <span class="dim">What will cause an outage or a loss, worst first. Risks never page.</span>
      </Title>
      <Answered answer={answer}>
        {(list) => (
          <>
            {!list.risks.length && (
              <p class="card">{lacks(list) ? "No risk is known, but the data is incomplete." : "No risk was found."}</p>
            )}
            {list.risks.map((r) => (
              <Risk
                key={r.kind + r.summary}
                risk={r}
                brokers={brokers}
                verdict={r.fix.safety && (error ? failedWith(error) : { ...r.fix.safety, at: value?.at, condition: value?.condition })}
              />
            ))}
            {list.accepted > 0 && <p class="dim">Not listed: {count(list.accepted, "risk")} that your rules accept.</p>}
            {list.notChecked && (
              <Card title="Not checked">
                <Lines of={list.notChecked} />
              </Card>
            )}
          </>
        )}
      </Answered>
    </>
  );
}

/** Only the nodes that are among the brokers have a page. */
function Risk({ risk: r, brokers, verdict }: { risk: api.Risk; brokers: number[]; verdict?: Verdict }) {
  const rows = Object.entries({
    If: <p>{prose(r.trigger)}</p>,
    Effect: <p>{prose(r.effect)}</p>,
    Brokers: links(r.brokers?.filter((id) => brokers.includes(id)).map((id) => <BrokerLink key={id} id={id} />)),
    Topics: links(r.topics?.map((name) => <TopicLink key={name} name={name} />)),
    Groups: links(r.groups?.map((id) => <GroupLink key={id} id={id} />)),
    Fix: <Fix {...r.fix} />,
    "Is the fix safe?": verdict && (
      <p>
        <VerdictBadge of={verdict} /> {verdict.verdict !== "safe" && prose(verdict.reason)}
      </p>
    ),
  }).filter(([, content]) => content);
  return (
    <section class="answer warn risk">
      <h2>{prose(r.summary)}</h2>
      <dl class="reasons">
        {rows.map(([label, content]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{content}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}

const links = (all: ComponentChildren[] = []) => all.length > 0 && <p class="wrap">{all}</p>;

const Fix = ({ steps, file, reassignment }: api.RiskFix) => (
  <>
    {file && (
      <p>
        <a download={file} href={`data:application/json,${encodeURIComponent(JSON.stringify(reassignment))}`}>
          Download {file}
        </a>
      </p>
    )}
    {steps.map(({ text, command }) => (
      <div key={text}>
        <p>{prose(text)}</p>
        {command && <Command text={command} />}
      </div>
    ))}
  </>
);
