//go:build !race

package api_test

import (
	"reflect"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// liveness is the response of /healthz.
type liveness struct {
	// Healthy is always true.
	Healthy bool `json:"healthy"`
}

// readiness is the response of /readyz.
type readiness struct {
	// Ready is true if the instance's results are complete and current.
	Ready bool `json:"ready"`
	// Reasons lists why the instance is not ready.
	Reasons []api.Reason `json:"reasons"`
	// Warnings lists problems that do not affect readiness.
	Warnings []api.Reason `json:"warnings,omitempty"`
}

type parameters = []*openapi3.Parameter

func queryParameter(name string, schema *openapi3.Schema, description string) *openapi3.Parameter {
	return openapi3.NewQueryParameter(name).WithSchema(schema).WithDescription(description)
}

func stringParameter(name, description string) *openapi3.Parameter {
	return queryParameter(name, openapi3.NewStringSchema(), description)
}

func timeParameter(name, description string) *openapi3.Parameter {
	return queryParameter(name, openapi3.NewDateTimeSchema(), description)
}

func positiveParameter(name string, fallback int, description string) *openapi3.Parameter {
	return queryParameter(name, openapi3.NewIntegerSchema().WithMin(1).WithDefault(fallback), description)
}

// listParameter returns a parameter that takes comma-separated values.
func listParameter(name string, values []string, description string) *openapi3.Parameter {
	items := openapi3.NewStringSchema().WithEnum(anys(values)...)
	p := queryParameter(name, openapi3.NewArraySchema().WithItems(items), description)
	p.Explode = new(false)
	return p
}

func pathParameter(name, description string) *openapi3.Parameter {
	return openapi3.NewPathParameter(name).WithSchema(openapi3.NewStringSchema()).WithDescription(description)
}

func matchParameter(what string) *openapi3.Parameter {
	return queryParameter("match", openapi3.NewStringSchema().WithMaxLength(groupfilter.MaxExpression),
		"An unanchored RE2 regular expression for the "+what+".")
}

func textContent(types ...string) openapi3.Content {
	return openapi3.NewContentWithSchema(openapi3.NewStringSchema(), types)
}

var (
	localParameter = queryParameter("local", openapi3.NewBoolSchema().WithDefault(false),
		"Respond for this instance only, without querying its peers.")
	bytesParameter = positiveParameter("bytes", 4<<20,
		"The approximate size limit of the response. The default is also the maximum.")
	groupParameter = pathParameter("group", "The group ID, percent-encoded.")
	sinceParameter = timeParameter("since", "Include only rebalances that started at or after this time.")
	idParameter    = stringParameter("id", "Select the rebalance with this ID.")
	epochParameter = queryParameter("epoch", openapi3.NewInt32Schema().WithMin(0),
		"Select the rebalance that started this group epoch.")

	pageParameters = parameters{
		positiveParameter("limit", 100, "The maximum number of items. Values above 1000 are treated as 1000."),
		stringParameter("after", "The value of `next` from the previous page."),
		bytesParameter, localParameter,
	}
	filterParameters = parameters{
		listParameter("verdict", groupfilter.Verdicts(), "Include only groups with one of these verdicts."),
		listParameter("type", groupfilter.Types(), "Include only groups of these types."),
		listParameter("state", groupfilter.States(), "Include only groups in one of these states."),
		matchParameter("group ID"),
		stringParameter("topic", "Include only groups that subscribe to this topic or have offsets in it."),
		listParameter("severity", groupfilter.Severities(), "Include only groups whose most severe finding has one of these severities."),
		listParameter("kind", groupfilter.FindingKinds(), "Include only groups that have a finding of one of these kinds."),
		stringParameter("label", "Include only groups with these comma-separated labels, each written as NAME=VALUE. "+
			"A repeated name accepts any of its values, and an empty value selects the groups without that label."),
	}
)

func paged(own ...*openapi3.Parameter) parameters { return slices.Concat(own, pageParameters) }

var measureParameter = queryParameter("measure", openapi3.NewBoolSchema(),
	"Also return sizes. They are read from the brokers, for up to 10,000 partitions per broker and minute. A topic also gets the time of its newest message.")

var producersParameter = queryParameter("producers", openapi3.NewBoolSchema(),
	"Also describe the topic's producers. Each instance samples the batch headers of up to five topics per minute.")

const badParameter = "`badRequest`: a parameter is invalid. The message names it."

// routes lists every route of web.Server. A test in package web fails if the two differ.
func routes(s *schemas) []route {
	invalid := map[int]string{400: badParameter}
	return withBrokerLog([]route{
		{
			pattern: "GET /v1/status", id: "getStatus", tag: "Cluster", response: api.Status{},
			summary:    "Get the status of the cluster and its instances",
			parameters: parameters{localParameter},
		},
		{
			pattern: "GET /v1/brokers", id: "listBrokers", tag: "Cluster", response: api.BrokerList{},
			summary:    "List the registered brokers",
			parameters: parameters{queryParameter("detail", openapi3.NewBoolSchema().WithDefault(false), "Include `detail`."), measureParameter, localParameter},
		},
		{
			pattern: "GET /v1/risks", id: "listRisks", tag: "Cluster", response: api.RiskList{},
			summary:    "List what will cause an outage or a loss, with the fixes",
			parameters: parameters{localParameter},
		},
		{
			pattern: "GET /v1/topics", id: "listTopics", tag: "Cluster", response: api.TopicList[api.Topic]{},
			summary:    "List topics",
			parameters: paged(matchParameter("topic name"), measureParameter), failures: invalid,
		},
		{
			pattern: "GET /v1/topics/{topic}", id: "getTopic", tag: "Cluster", response: api.OneTopic{},
			summary:    "Get a topic",
			parameters: parameters{pathParameter("topic", "The topic name."), measureParameter, producersParameter, localParameter},
			failures:   map[int]string{404: "`notFound`: the topic does not exist."},
		},
		{
			pattern: "GET /v1/changes", id: "listChanges", tag: "Cluster", response: api.ChangeList{},
			summary: "List metadata changes and the rebalances that they triggered",
			description: "Lists the batches and transactions of the metadata log that changed topics, partitions, " +
				"brokers, configs or the quorum. Routine changes, such as moving a leader between running brokers, " +
				"are omitted. The instance keeps the last 10,000 changes for `history.max-age`.",
			parameters: paged(
				timeParameter("since", "Include only changes at or after this time."),
				stringParameter("topic", "Include only changes to this topic, to brokers that host its replicas, or "+
					"behind a rebalance that the topic caused."),
			),
			failures: invalid,
		},
		{
			pattern: "GET /v1/groups", id: "listGroups", tag: "Groups", response: api.Groups[api.Group]{},
			summary: "List groups",
			description: "While a coordinator moves, two instances may report the same group. The response uses the " +
				"one that has read more of the metadata log.",
			parameters: append(paged(filterParameters...),
				queryParameter("candidates", openapi3.NewBoolSchema().WithDefault(false), "Include the `candidates` of each finding.")),
			failures: invalid,
		},
		{
			pattern: "GET /v1/summaries", id: "listSummaries", tag: "Groups", response: api.Groups[api.Summary]{},
			summary: "List groups without their members",
			parameters: append(paged(filterParameters...),
				queryParameter("keywords", openapi3.NewBoolSchema().WithDefault(false), "Include each group's `keywords`."),
				queryParameter("trend", openapi3.NewBoolSchema().WithDefault(false), "Include each group's `trend`.")),
			failures: invalid,
		},
		{
			pattern: "GET /v1/verify", id: "verify", tag: "Groups", response: api.Groups[api.Group]{},
			summary:    "List the groups whose verdict is neither match nor none",
			parameters: paged(), failures: invalid,
		},
		{
			pattern: "GET /v1/groups/{group}", id: "getGroup", tag: "Groups", response: api.Group{},
			summary:    "Get a group, with its topic hashes, lag per partition and lag history",
			parameters: parameters{groupParameter, localParameter},
			failures:   map[int]string{404: "`notFound`: the group does not exist."},
		},
		{
			pattern: "GET /v1/offset-events", id: "listOffsetEvents", tag: "Groups", response: api.OffsetEventList{},
			summary: "List rewinds, skips and removals of committed offsets",
			description: "Merges the events of every instance that follows a group's partition of `__consumer_offsets`. " +
				"An instance keeps the last four events of each group, even after the group has been removed.",
			parameters: paged(
				timeParameter("since", "Include only events whose latest change is at or after this time."),
				stringParameter("group", "Include only this group."),
				stringParameter("topic", "Include only events whose first change is in this topic."),
			),
			failures: invalid,
		},
		{
			pattern: "GET /v1/incidents", id: "listIncidents", tag: "Groups", response: api.IncidentList{},
			summary: "List the open and past incidents",
			description: "Merges the records of all instances, and includes groups that have been removed. Without `group`, " +
				"each instance filters and pages its own records first. Until the instances have exchanged their records, an " +
				"incident that spans a coordinator move can therefore appear in part, or on two pages.",
			parameters: paged(
				timeParameter("since", "Include only incidents that are ongoing, or were open at or after this time."),
				stringParameter("group", "Include only this group."), brokerParameter, clusterParameter,
				queryParameter("subjects", openapi3.NewStringSchema().WithEnum("groups", "others", "all").WithDefault("groups"),
					"With `others`, list the incidents of brokers, topics and the cluster. With `all`, list the groups' too."),
				queryParameter("severity", openapi3.NewStringSchema().WithEnum("critical", "warning"),
					"Include only incidents that reached this severity."),
				queryParameter("ended", openapi3.NewBoolSchema(),
					"Include only incidents that have an `end`."),
				queryParameter("evidence", openapi3.NewBoolSchema(), "Include the evidence that each incident has kept."),
			),
			failures: invalid,
		},
		{
			pattern: "GET /v1/diagnosis", id: "getDiagnosis", tag: "Cluster", response: api.SubjectDiagnosis{},
			summary:     "Explain what is wrong with a broker, a topic or the cluster",
			description: "Without a parameter, the subject is the cluster.",
			parameters: parameters{
				brokerParameter, stringParameter("topic", "Select this topic."), clusterParameter,
				queryParameter("detail", openapi3.NewBoolSchema().WithDefault(false), "Include the fields that are present only on request."),
				timeParameter("signalsAt", "Return the signals' means in the minute of this time. The diagnosis is still the present one."),
				localParameter,
			},
			failures: map[int]string{400: badParameter, 404: "`notFound`: the broker is not registered, or the topic does not exist."},
		},
		{
			pattern: "GET /v1/lag", id: "getLagHistory", tag: "Groups", response: api.LagHistory{},
			summary:     "Get a group's past consumer lag",
			description: "Merges the records of the instances that respond. The group may have been removed.",
			parameters: parameters{
				stringParameter("group", "The group ID.").WithRequired(true),
				queryParameter("detail", openapi3.NewBoolSchema().WithDefault(false), "Include `detail`."),
				timeParameter("since", "The start of the period."), timeParameter("until", "The end of the period."), localParameter,
			},
			failures: invalid,
		},
		{
			pattern: "GET /v1/evidence", id: "getEvidence", tag: "Cluster", response: api.EvidenceReport{},
			summary:     "Get what differs from normal",
			description: "By default, the evidence is about the whole cluster in the last 15 minutes.",
			parameters: parameters{
				stringParameter("group", "Include only this group."), brokerParameter, topicParameter, clusterParameter,
				stringParameter("incident", "Select the period of this incident of the subject."),
				timeParameter("at", "Select the 15 minutes on each side of this time, unless `incident` matches."),
				timeParameter("since", "The start of the period."), timeParameter("until", "The end of the period."), utcOffsetParameter,
				queryParameter("markdown", openapi3.NewBoolSchema(), "Include the document as Markdown."), localParameter,
			},
			failures: map[int]string{400: badParameter, 404: "`notFound`: the subject or the incident does not exist."},
		},
		{
			pattern: "GET /v1/report", id: "getReport", tag: "Groups", response: api.Report{},
			summary:     "Write an incident or a period as Markdown",
			description: "By default, the report is about the group's latest incident or, without a group, about the last 24 hours.",
			parameters: parameters{
				stringParameter("group", "Include only this group."), stringParameter("incident", "The ID of one of its incidents."),
				brokerParameter, topicParameter, clusterParameter,
				timeParameter("at", "Select its incident at this time, unless `incident` matches."),
				timeParameter("since", "The start of the period."), timeParameter("until", "The end of the period."), localParameter,
			},
			failures: map[int]string{400: badParameter, 404: "`notFound`: the group has no such incident."},
		},
		{
			pattern: "GET /v1/coverage", id: "getCoverage", tag: "Rebalances", response: api.Coverage{},
			summary:     "Get how far back the history is complete",
			description: "Covers the merged history of the instances that respond.",
			parameters:  parameters{stringParameter("group", "Consider only this group's rebalances."), localParameter},
			failures:    invalid,
		},
		{
			pattern: "GET /v1/groups/{group}/rebalances", id: "listGroupRebalances", tag: "Rebalances",
			response: api.Rebalances{},
			summary:  "List a group's rebalances and their causes",
			description: "Merges the history of every instance that follows the group's partition of " +
				"`__consumer_offsets`. A rebalance appears once it has been persisted.",
			parameters: parameters{
				groupParameter,
				positiveParameter("last", 10, "The maximum number of rebalances. It is 1000 if the value is higher "+
					"or `since` is set."),
				sinceParameter, epochParameter, idParameter, bytesParameter, localParameter,
			},
			failures: map[int]string{
				400: badParameter, 404: "`notFound`: the group does not exist and has no matching rebalances.",
			},
		},
		{
			pattern: "GET /v1/rebalances", id: "listRebalances", tag: "Rebalances", response: api.RebalanceList{},
			summary:    "List the rebalances of all groups",
			parameters: paged(sinceParameter), failures: invalid,
		},
		{
			pattern: "GET /v1/explanation", id: "explain", tag: "Rebalances", response: api.Explanation{},
			summary: "Explain a rebalance in the words of the explain command",
			parameters: parameters{
				stringParameter("group", "The group ID.").WithRequired(true), epochParameter, idParameter,
				utcOffsetParameter,
				localParameter,
			},
			failures: map[int]string{400: badParameter, 404: "`notFound`: the group or rebalance does not exist."},
		},
		{
			pattern: "GET /v1/timeline", id: "getTimeline", tag: "Rebalances", response: api.Timeline{},
			summary: "Summarize the metadata changes, rebalances and offset events in a period",
			description: "The response is not paginated. `moreLanes`, `moreChanges` and `moreOffsetEvents` count what " +
				"did not fit.",
			parameters: parameters{
				queryParameter("last", openapi3.NewStringSchema().WithDefault("1h"),
					"The length of the period, such as 90s, 6h or 7d. It is ignored if `since` is set."),
				timeParameter("since", "The start of the period."),
				timeParameter("until", "The end of the period. The default is a minute from now, for clock skew."),
				stringParameter("group", "Include only this group."), matchParameter("group ID"),
				stringParameter("search", "Include only the groups that have each of these words in their ID or `keywords`, in any case."),
				positiveParameter("bytes", 8<<20, bytesParameter.Description), localParameter,
			},
			failures: invalid,
		},
		{
			pattern: "GET /v1/advice", id: "listAdvice", tag: "Rebalances", response: api.Groups[api.GroupAdvice]{},
			summary:    "List the groups that rebalanced, with settings that would have helped",
			parameters: paged(stringParameter("group", "Include only this group."), sinceParameter), failures: invalid,
		},
		{
			pattern: "GET /v1/events", id: "streamEvents", tag: "Rebalances", content: eventStream(s),
			summary: "Stream metadata changes and rebalances as server-sent events",
			description: "Events are sent once they have been persisted, and are not replayed. A comment is sent " +
				"every 15 s as a keep-alive. `x-events` has the schema of each event's data.\n\n" +
				"- `change`: a metadata change, without its rebalances.\n" +
				"- `rebalance`: a rebalance, each time it progresses.\n" +
				"- `missing`: with `scope=cluster`, the instances whose events are unavailable, each time that list " +
				"changes. They are retried every 5 s.\n" +
				"- `lost`: the client fell 1,024 events behind, and the stream ends.",
			parameters: parameters{
				queryParameter("scope", openapi3.NewStringSchema().WithEnum("cluster"),
					"Merge and deduplicate the events of all instances. By default only this instance's are sent."),
				localParameter,
			},
		},
		{
			pattern: "POST /v1/whatif", id: "whatif", tag: "Rebalances",
			body: []whatif.Change{}, response: api.Whatif[api.Prediction]{},
			summary: "Predict the outages and rebalances that planned changes would cause",
			description: "The body lists the changes in order, and may be up to 100 changes and 4 MiB. They are " +
				"validated against the current metadata. Nothing is changed in Kafka.",
			parameters: paged(),
			failures: map[int]string{
				400: "`badRequest`: a parameter is invalid, or a change is malformed or impossible.",
				404: "`notFound`: a change names a topic, partition or broker that does not exist.",
				413: "`tooLarge`: the plan is too large. Split it into several requests.",
			},
		},
		{
			pattern: "GET /v1/subscriptions", id: "listSubscriptions", tag: "Peers", response: api.SubscriptionList{},
			summary: "List this instance's groups by subscribed topic",
			parameters: parameters{
				stringParameter("first", "The first topic name in the range, inclusive."),
				stringParameter("last", "The last topic name in the range, inclusive. Without it, the range is empty."),
				measureParameter, producersParameter, stringParameter("match", "Measure only the topics that match this regular expression."),
			},
			failures: invalid,
		},
		{
			pattern: "POST /v1/ends", id: "getEndOffsets", tag: "Peers", body: lag.Question{}, response: lag.Answer{},
			summary:     "Get end offsets and message timestamps from the local broker",
			description: "Partitions that the local broker does not lead are ignored.",
			failures: map[int]string{
				400: "`badRequest`: the body is malformed.",
				404: "`notFound`: the instance has no local broker.",
				413: "`tooLarge`: the body exceeds 4 MiB.",
			},
		},
		{
			pattern: "POST /v1/broker-log", id: "getBrokerLog", tag: "Peers", body: api.BrokerLogQuery{}, response: api.BrokerLog{},
			summary: "Get the local broker's log events about a group",
			description: "Sidecars use this route to diagnose a group that has a problem. The response has up to 100 events, " +
				"and none if the sidecar does not read its broker's log. Only the first 1,000 topics and hosts count.",
			failures: map[int]string{
				400: "`badRequest`: the body is malformed.",
				413: "`tooLarge`: the body exceeds 4 MiB.",
			},
		},
		{
			pattern: "GET /v1/snapshot", id: "getSnapshot", tag: "Peers", summary: "Get the state that a peer shares",
			description: "Sidecars use this route to share what they have read about their brokers, the traffic of the topics, and the " +
				"alerts that they may send or have sent. The response is a CBOR document in an internal format, with the requested sections.",
			parameters: parameters{
				stringParameter("readings", "Include the readings. With the value `relayed`, also include the peers' readings."),
				stringParameter("claims", "Include the alerts that the instance may send."),
				stringParameter("records", "Include the alerts that it knows to have been sent."),
				stringParameter("traffic", "Include high watermarks or topic baselines. The value is in an internal format."),
			},
			content: textContent("application/cbor"),
			failures: map[int]string{
				400: "`badRequest`: a parameter is malformed, or the instance does not watch the traffic.",
				404: "`notFound`: the traffic is requested, and the instance has no local broker.",
			},
		},
		{
			pattern: "POST /v1/backfill", id: "getBackfill", tag: "Peers", summary: "Get the history that a peer lacks",
			description: "Sidecars use this route to copy history from each other. The request needs the " +
				"`Kraftside-Peer` header. Both bodies are CBOR documents in an internal format.",
			content: textContent("application/cbor"),
			failures: map[int]string{
				400: "`badRequest`: the body is malformed, or the header is missing.",
				404: "`notFound`: the server is not a sidecar.",
				413: "`tooLarge`: the body exceeds 4 MiB.",
			},
		},
		{
			pattern: "GET /v1/openapi.json", id: "getOpenAPI", tag: "Operations", summary: "Get this document",
			content: openapi3.NewContentWithJSONSchema(openapi3.NewObjectSchema()),
		},
		{
			pattern: "GET /healthz", id: "getLiveness", tag: "Operations", response: liveness{},
			summary:     "Check liveness",
			description: "Succeeds even while Kafka is unreachable, because restarting the instance would not help.",
		},
		{
			pattern: "GET /readyz", id: "getReadiness", tag: "Operations", response: readiness{},
			summary: "Check readiness",
			description: "Returns 503 while results would be incomplete or outdated. The response names no groups " +
				"or topics, except in errors from Kafka.",
		},
		{
			pattern: "GET /metrics", id: "getMetrics", tag: "Operations", summary: "Get Prometheus metrics",
			content: textContent("text/plain", "application/openmetrics-text"),
		},
		uiFile("/", "getWebUI", "entry page", "text/html"),
		uiFile("/page.js", "getWebUIScript", "script", "text/javascript"),
		uiFile("/page.css", "getWebUIStyleSheet", "style sheet", "text/css"),
		uiFile("/icon.svg", "getWebUIIcon", "icon", "image/svg+xml"),
		uiFile("/licences.txt", "getWebUILicenses", "third-party licenses", "text/plain"),
		{
			pattern: "GET /manual", id: "getManualPage", tag: "Web UI", summary: "Get a page of the manual, as Markdown",
			content: textContent("text/plain"), parameters: parameters{stringParameter("page", "The file name, such as `findings.md`. The default is the table of contents.")},
			failures: map[int]string{404: "`notFound`: the manual has no such page."},
		},
	})
}

// withBrokerLog adds the POST variant of each route about one group.
func withBrokerLog(all []route) []route {
	for _, r := range all {
		if strings.HasPrefix(r.pattern, "GET /v1/groups/") {
			r.pattern, r.id, r.body = strings.Replace(r.pattern, "GET", "POST", 1), r.id+"WithBrokerLog", api.GroupEvidence{}
			r.description = "Like GET, but also uses the given evidence from the brokers' logs, and from the application's logs and pods."
			r.failures = map[int]string{
				400: "`badRequest`: the body or a parameter is invalid.", 404: r.failures[404], 413: "`tooLarge`: the body exceeds 4 MiB.",
			}
			all = append(all, r)
		}
	}
	return all
}

func uiFile(path, id, what, mediaType string) route {
	return route{
		pattern: "GET " + path, id: id, tag: "Web UI", summary: "Get the web UI's " + what,
		content: textContent(mediaType),
	}
}

// eventStream describes /v1/events. OpenAPI 3.1 cannot describe individual events, so an extension lists them.
func eventStream(s *schemas) openapi3.Content {
	content := textContent("text/event-stream")
	content["text/event-stream"].Extensions = map[string]any{"x-events": openapi3.Schemas{
		"change":    s.of(reflect.TypeFor[api.Change]()),
		"rebalance": s.of(reflect.TypeFor[api.Rebalance]()),
		"missing":   s.of(reflect.TypeFor[[]api.Missing]()),
		"lost":      openapi3.NewObjectSchema().NewRef(),
	}}
	return content
}

// These parameters select a subject other than a group.
var (
	brokerParameter    = queryParameter("broker", openapi3.NewInt32Schema().WithMin(0), "Select the broker with this ID.")
	topicParameter     = stringParameter("topic", "Select the topic with this name.")
	utcOffsetParameter = queryParameter("utcOffset", openapi3.NewIntegerSchema().WithMin(-18*60).WithMax(18*60).WithDefault(0),
		"The offset from UTC, in minutes, of the times in the text.")
	clusterParameter = queryParameter("cluster", openapi3.NewBoolSchema(), "Select the cluster.")
)
