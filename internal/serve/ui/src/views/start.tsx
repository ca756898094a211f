// The start page: what is wrong, and then the timeline of all groups.
import type * as api from "../api";
import type { Answer } from "../live";
import { Title } from "../parts";
import { Timeline } from "../timeline/timeline";
import { Problems } from "./problems";
import { Rebalances } from "./rebalances";

export const Start = ({ status }: { status: Answer<api.Status> }) => (
  <>
    <Title text="Overview" hidden />
    {status.value && <Problems status={status.value} failed={Boolean(status.error)} />}
    {/* On a large cluster, the timeline's request would delay the problems. */}
    {!status.value && !status.error && (
      <p role="status" class="dim">
        Loading…
      </p>
    )}
    {(status.value || status.error) && <Timeline>{(timeline, changes) => <Rebalances timeline={timeline} changes={changes} />}</Timeline>}
  </>
);
