import { effect } from "@preact/signals";
import { type FunctionComponent, render } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { href, isOverview, param, target, view } from "./address";
import type * as api from "./api";
import { restorePosition } from "./history";
import { type Answer, listening, useAnswer } from "./live";
import { signIn } from "./local";
import { Manual } from "./manual";
import { Outage } from "./outage";
import { Badge, NotCurrent, Title } from "./parts";
import { dark, utc } from "./preferences";
import { ask, needsLocalToken, needsToken, token } from "./server";
import { noteCondition } from "./verdict";
import { Broker } from "./views/broker";
import { Cluster } from "./views/cluster";
import { Clusters, Switcher } from "./views/clusters";
import { Evidence } from "./views/evidence";
import { Group } from "./views/group";
import { Groups } from "./views/groups";
import { Incident } from "./views/incident";
import { Incidents } from "./views/incidents";
import { Rebalance } from "./views/rebalance";
import { Risks } from "./views/risks";
import { Sidecars } from "./views/sidecars";
import { Start } from "./views/start";
import { Topic } from "./views/topic";
import { Topics } from "./views/topics";
import { Whatif } from "./views/whatif";
import { shown, zoneName } from "./words";

/** The views of each tab. A tab links to its first view. */
const tabs: Record<string, Record<string, FunctionComponent<{ status: Answer<api.Status> }>>> = {
  Overview: { "": Start, rebalance: Rebalance, evidence: Evidence },
  Groups: { groups: Groups, group: Group },
  Incidents: { incidents: Incidents, incident: Incident },
  Topics: { topics: Topics, topic: Topic },
  Risks: { risks: Risks },
  "What if": { whatif: Whatif },
  Cluster: { cluster: Cluster, broker: Broker },
  Instances: { sidecars: Sidecars },
  Manual: { manual: Manual },
};
const views = new Map(Object.values(tabs).flatMap((tab) => Object.entries(tab)));

function Page() {
  const status = useAnswer([], () => ask<api.Status>("status"));
  const View = views.get(view.value) ?? NoView;
  const subject = JSON.stringify([view.value, param("id"), param("name"), view.value === "evidence" && location.hash]);
  const main = useRef<HTMLElement>(null);
  const last = useRef(subject);
  // Move the focus to the top of the new view, as a page load would, for keyboard and screen reader users.
  useEffect(() => {
    if (last.current === subject) return;
    last.current = subject;
    main.current?.focus({ preventScroll: true });
  }, [subject]);
  useEffect(restorePosition, [subject]);
  useEffect(() => noteCondition(status.value), [status.value]);
  return (
    <>
      <Header status={status} />
      <main ref={main} tabIndex={-1} class={status.error && "outdated"}>
        <NotCurrent notCurrent={status.value?.notCurrent} />
        <Outage />
        <View key={subject} status={status} />
      </main>
    </>
  );
}

const NoView = () => <Title text="Page not found" />;

function Header({ status }: { status: Answer<api.Status> }) {
  // A phone shows only some of the tabs.
  useEffect(() => {
    const tab = document.querySelector<HTMLElement>("header [aria-current=page]");
    tab?.parentElement?.scrollTo(tab.offsetLeft - innerWidth / 2, 0);
  }, [view.value]);
  const flip = (on: typeof utc) => () => {
    on.value = !on.value;
  };
  return (
    <header>
      <div class="brand">
        <img src="icon.svg" alt="" />
        <strong>kraftside</strong>
        {target ? <Switcher /> : <span>{shown(status.value?.cluster ?? status.value?.clusterId ?? "")}</span>}
      </div>
      <nav aria-label="Views">
        {Object.entries(tabs).map(([name, tab]) => (
          <a key={name} href={href(Object.keys(tab)[0] ?? "")} aria-current={Object.hasOwn(tab, view.value) && "page"}>
            {name}
          </a>
        ))}
      </nav>
      <div class="switches">
        <Freshness status={status} />
        <button type="button" title={utc.value ? "Show local time" : "Show UTC"} onClick={flip(utc)}>
          {zoneName()}
        </button>
        <button type="button" aria-pressed={dark.value} onClick={flip(dark)}>
          Dark
        </button>
      </div>
    </header>
  );
}

function Freshness({ status: { value, error } }: { status: Answer<api.Status> }) {
  if (error) return <Badge tone="bad">request failed</Badge>;
  if (!value) return null;
  if (value.metadata.source === "recording") return <Badge>recording</Badge>;
  if (!value.ready || value.notCurrent)
    return (
      <a href={href("sidecars")} class="badge warn">
        {value.ready ? "not current" : "not ready"}
      </a>
    );
  return listening.value ? <Badge tone="good">live</Badge> : <Badge>polling</Badge>;
}

function TokenForm() {
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  const submit = (e: Event) => {
    e.preventDefault();
    token.value = field.current?.value.trim() ?? "";
    needsToken.value = false;
  };
  return (
    <main>
      <Title text="This instance requires a token" />
      {token.value && (
        <p class="notice bad" role="alert">
          The instance rejected this token.
        </p>
      )}
      <p>
        Enter one of the tokens in the instance's <code>http.token-file</code>. The token is kept only in this tab's memory.
      </p>
      <form class="controls" onSubmit={submit}>
        <label>
          Token
          <input
            ref={field}
            type="password"
            autocomplete="off"
            pattern="[ -~]+"
            title="A token can contain only printable ASCII characters"
            required
          />
        </label>
        <button type="submit">Continue</button>
      </form>
    </main>
  );
}

const Locked = () => (
  <main>
    <Title text="Open the URL that kraftside ui printed" />
    <p>That URL contains a token, which keeps other users of this machine out. It changes whenever kraftside ui starts.</p>
  </main>
);

function App() {
  if (needsLocalToken.value) return <Locked />;
  if (isOverview) return <Clusters />;
  return needsToken.value ? <TokenForm /> : <Page />;
}

effect(() => {
  document.documentElement.style.colorScheme = dark.value ? "dark" : "light";
});
void signIn().then(() => render(<App />, document.body));
