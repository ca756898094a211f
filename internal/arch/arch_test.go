package arch

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// layer describes what the code in a directory may do.
type layer struct {
	why     string   // the package's purpose
	imports []string // packages in this module; "*" allows all except test-only packages
	pure    bool     // no clocks, goroutines, logging or I/O
	testing bool     // may be imported only by tests and other testing layers
}

// layers lists every directory with Go files, its purpose, and the packages in this module that it may import. The
// packages in everywhere are always allowed. Test files may also import anything except commands. Entries are in
// dependency order: shared utilities, analysis, servers, the command line, and test support.
var layers = map[string]layer{
	"internal/kafka":                   {why: "distinct types for Kafka's IDs, offsets and epochs", pure: true},
	"kafka":                            {why: "importable names for the types in internal/kafka", pure: true},
	"internal/wire":                    {why: "the primitive types of Kafka's encoding, decoded without trusting lengths", pure: true},
	"internal/process/fault":           {why: "recovers from panics, and decides which input to quarantine"},
	"internal/connection/loopback":     {why: "decides which source addresses identify a client on the same host"},
	"internal/process/sorting":         {why: "sorts without a copy of the algorithm for each element type", pure: true},
	"internal/process/pause":           {why: "sleeps for a duration or until a context is done"},
	"internal/connection/inflight":     {why: "keeps a slow broker or a tight request budget from delaying or failing other requests"},
	"internal/connection/backpressure": {why: "slows down the requests to a broker whose responses are late, large or failed", imports: []string{"internal/connection/inflight", "internal/connection/refusal"}},
	"internal/process/supervisor":      {why: "keeps the container running: restarts the worker, and stops it before it exhausts the memory"},
	"internal/connection/refusal":      {why: "classifies the Kafka request errors that the readers of both logs share", pure: true},
	"internal/evidence/pollreport":     {why: "the results of polling that no record can express", pure: true},
	"internal/facts/authority":         {why: "decides which sidecar is authoritative when several respond", pure: true},
	"internal/answer/nearest":          {why: "suggests the closest match for a misspelled name", pure: true},
	"internal/answer/manualurl":        {why: "builds links to the manual from the configured base URL", pure: true},
	"internal/process/textfile":        {why: "reads hand-edited text files, including files saved on Windows"},
	"internal/process/reload":          {why: "reloads parsed files when they are replaced", imports: []string{"internal/process/textfile"}},
	"internal/process/rowvalue":        {why: "encodes struct values in the store as CBOR", pure: true},
	"internal/facts/baseline":          {why: "learns what is normal for each group and topic, and derives the limits for its findings", imports: []string{"internal/process/rowvalue"}},
	"internal/answer/incident":         {why: "remembers the problems of groups from start to recovery, and merges the sidecars' records", imports: []string{"internal/process/rowvalue"}},
	"internal/recordgen":               {why: "generates record codecs from field tables (make generate)"},
	"internal/recordgen/vectors":       {why: "codec test vectors encoded by Kafka's own classes", testing: true},
	"internal/recordbatch":             {why: "record batches: framing, CRC, compression, segment and snapshot files", imports: []string{"internal/wire"}},
	"internal/evidence/logdir":         {why: "follows the log directory of one partition, read-only, while Kafka writes it", imports: []string{"internal/recordbatch"}},
	"internal/evidence/logdir/logdirtest": {
		why:     "modifies a log directory the way Kafka does, for tests",
		imports: []string{"internal/recordbatch"}, testing: true},
	"internal/evidence/sharerecord":       {why: "records of the share coordinator, for dump", imports: []string{"internal/wire"}, pure: true},
	"internal/evidence/transactionrecord": {why: "records of the transaction coordinator, for dump", imports: []string{"internal/wire"}, pure: true},
	"internal/answer/humanize":            {why: "formats names, counts, lists, durations and times for people, and parses durations and times", pure: true, imports: []string{"internal/wire"}},
	"internal/facts/isrshrink":            {why: "when leaders removed running followers from their ISRs", imports: []string{"delta", "image"}, pure: true},
	"internal/facts/traffic":              {why: "follows the high watermarks of all topics, and holds their baselines", imports: []string{"image", "internal/facts/baseline", "internal/process/rowvalue"}},
	"internal/facts/storm":                {why: "detects sustained creation of producer IDs, topics and partitions", imports: []string{"delta", "image", "internal/process/rowvalue"}, pure: true},
	"internal/answer/namepattern":         {why: "describes generated names by their common pattern", pure: true},
	"internal/evidence/newproducers":      {why: "finds short-lived producers in the last batch headers of a log", imports: []string{"internal/evidence/logdir", "internal/recordbatch"}},
	"internal/facts/measure":              {why: "ages and counts that know whether they are exact or a bound", pure: true},
	"internal/facts/aclset":               {why: "matches requests against a set of ACLs"},
	"internal/evidence/volume":            {why: "reads the free space and the partition sizes of a log directory", imports: []string{"internal/evidence/logdir"}},
	"internal/evidence/logline":           {why: "finds the timestamp, the level and the message in a line of any log", pure: true},
	"internal/facts/testimony":            {why: "what the sidecars have read about brokers and controllers beyond the metadata"},
	"internal/facts/podfacts":             {why: "the typed facts about a group's Kubernetes pods", pure: true},
	"internal/facts/clientfacts":          {why: "the typed facts from an application's log and thread dump", pure: true},
	"internal/facts/diskforecast":         {why: "determines when a disk will be full, and what fills it", pure: true},
	"internal/evidence/brokerlog":         {why: "turns the lines of a broker's application log into events, and retains them", imports: []string{"internal/output/secrets"}},
	"internal/facts/steady":               {why: "what the lag tracker tells the diagnosis about a group that keeps up"},
	"internal/facts/lagarchive":           {why: "each group's past lag, at a resolution that coarsens with age"},
	"internal/output/report":              {why: "writes an incident or a period as Markdown", imports: []string{"internal/answer/incident", "internal/rules/rootcause", "web/api"}},
	"internal/evidence/connect":           {why: "the states of Kafka Connect's connectors and tasks", imports: []string{"internal/output/secrets"}, pure: true},
	"internal/output/secrets":             {why: "masks credentials in quoted text", pure: true},
	"internal/answer/shortanswer":         {why: "the short answer about a finding, which every output renders", pure: true},
	"internal/answer/kafkacmd":            {why: "builds the Kafka commands that remedies print", pure: true},
	"internal/rules/rootcause":            {why: "the result of testing the candidate causes of a symptom", pure: true},
	"internal/answer/wording":             {why: "renders plain values as human-readable sentences", pure: true},
	"internal/output/display":             {why: "lays out output: text with colors and tables, JSON, YAML and progress", imports: []string{"internal/wire"}},
	"internal/evidence/recording":         {why: "reads a recorded cluster: both logs, and the brokers' responses to a sidecar", imports: []string{"internal/recordbatch"}},
	"internal/evidence/recordedpods":      {why: "serves recorded pods as a Kubernetes API server does", imports: []string{"internal/evidence/recording"}},
	"internal/facts/subject":              {why: "identifies the group, broker, topic or cluster that a finding is about", pure: true},
	"internal/cli":                        {why: "keeps the released import path of the type of demo.Options.Out", imports: []string{"internal/output/display"}},
	"internal/process/config":             {why: "the configuration of run: each setting is a flag, a file key and an environment variable", imports: []string{"internal/evidence/volume", "internal/connection/clientprops", "internal/process/textfile", "internal/answer/nearest"}},
	"internal/rules/grouprules":           {why: "resolves the labels, lag objective and ignore flag that the configuration gives a group", pure: true},
	"internal/connection/clientprops":     {why: "parses the configuration files of Kafka clients, including the JAAS line", pure: true},
	"internal/connection/certfile":        {why: "decodes certificates and keys from PEM, JKS and PKCS12", imports: []string{"internal/process/textfile"}},
	"internal/connection/kafkaclient": {
		why:     "connections to brokers and controllers: TLS, authentication and advice on failures",
		imports: []string{"internal/connection/inflight", "internal/connection/certfile", "internal/process/config", "internal/process/pause", "internal/process/textfile"}},
	"internal/output/notify": {
		why:     "decides when alerts fire and resolve, and delivers them to Alertmanager and a webhook",
		imports: []string{"internal/process/config", "internal/rules/rootcause", "internal/process/pause", "internal/process/textfile"}},
	"internal/evidence/consumerprotocol": {
		why:     "inspects the encoding of classic consumers' subscriptions and assignments",
		imports: []string{"internal/wire"}, pure: true},
	"internal/facts/departure": {why: "determines why a member may have left its group, and recognizes a client that returns", pure: true},
	"internal/facts/clients": {
		why:     "recognizes client libraries, and describes their settings and features",
		imports: []string{"internal/evidence/consumerprotocol"}, pure: true},
	"internal/arch": {why: "this test", testing: true},

	"metadatalog/record": {why: "metadata record types and control records (generated)", imports: []string{"internal/wire"}, pure: true},
	"metadatalog": {
		why:     "reads the metadata log from a quorum, a log directory or a file, and yields committed batches only",
		imports: []string{"internal/connection/backpressure", "internal/connection/inflight", "internal/evidence/pollreport", "internal/process/pause", "internal/connection/refusal", "metadatalog/record", "internal/recordbatch", "internal/evidence/logdir"}},
	"image": {
		why:     "an immutable, compact image of the cluster metadata",
		imports: []string{"metadatalog/record", "internal/wire"}, pure: true},
	"brokerconfig": {
		why:     "resolves a broker's effective configuration, including the static settings it reported",
		imports: []string{"image"}, pure: true},
	"delta": {
		why:     "applies records to produce the next image, and describes the changes",
		imports: []string{"brokerconfig", "image", "metadatalog/record"}, pure: true},
	"image/loader": {
		why:     "turns batches, transactions and snapshots into deltas and publishes the images",
		imports: []string{"metadatalog/record", "internal/recordbatch", "internal/wire", "delta", "image"}},
	"history": {
		why:     "the single history of the metadata log, used for hashes, explanations and output",
		imports: []string{"brokerconfig", "metadatalog/record", "image", "delta", "internal/process/rowvalue", "internal/answer/namepattern"}, pure: true},
	"topichash": {
		why:     "topic and group hashes, their cache, and a model of the coordinators' caches",
		imports: []string{"history", "image", "delta"}, pure: true},
	"groups/record": {why: "record types of the group coordinator (generated)", imports: []string{"internal/wire"}, pure: true},
	"groups/record/recordtest": {
		why:     "builds group coordinator records from lines of text, for tests",
		imports: []string{"groups/record", "internal/wire"}, testing: true},
	"groups": {
		why:     "replays the state of classic, consumer, share and streams groups",
		imports: []string{"groups/record", "image", "internal/wire"}, pure: true},
	"groups/assignor": {
		why:     "reimplements Kafka's assignors to predict which partitions a rebalance moves",
		imports: []string{"groups"}, pure: true},
	"internal/evidence/loadorder": {why: "says which partitions of __consumer_offsets to load first"},
	"groups/offsetslog": {
		why:     "reads partitions of __consumer_offsets, at a limited rate",
		imports: []string{"internal/connection/backpressure", "internal/evidence/loadorder", "internal/connection/inflight", "internal/process/pause", "internal/evidence/pollreport", "internal/connection/refusal", "groups", "internal/recordbatch", "internal/evidence/logdir"}},
	"rebalance/internal/turnover": {why: "tracks the members that join and leave during an episode", pure: true},
	"rebalance/internal/episode": {
		why:     "groups rebalances into episodes, such as the rebalances of one deployment",
		imports: []string{"brokerconfig", "groups", "rebalance/internal/turnover"}, pure: true},
	"rebalance/internal/advice": {
		why:     "finds the settings that would have avoided rebalances or shortened their pauses",
		imports: []string{"groups", "rebalance/internal/episode", "rebalance/internal/turnover"}, pure: true},
	"rebalance": {
		why: "explains group epoch bumps from the records in both logs",
		imports: []string{"brokerconfig", "groups", "groups/record", "topichash", "history", "image", "delta", "internal/process/rowvalue",
			"rebalance/internal/turnover", "rebalance/internal/episode", "rebalance/internal/advice"}, pure: true},
	"whatif": {
		why:     "predicts the bumps and outages of a planned change, by replaying the records that the controller would write",
		imports: []string{"internal/answer/nearest", "internal/facts/throttle", "brokerconfig", "health", "groups", "groups/assignor", "topichash", "history", "image", "delta", "metadatalog/record"}, pure: true},
	"store": {
		why:     "persists the image, hashes, groups, history and offsets in Pebble",
		imports: []string{"image", "delta", "topichash", "groups", "rebalance", "metadatalog/record"}},
	"store/storetest": {why: "failing disks, and stores written by a later release, for tests", testing: true},
	"pipeline": {
		why:     "the single writer: feeds both logs, in bounded slices, to every stateful component",
		imports: []string{"internal/facts/isrshrink", "internal/facts/lagarchive", "internal/evidence/connect", "brokerconfig", "metadatalog", "metadatalog/record", "internal/recordbatch", "internal/facts/baseline", "internal/answer/incident", "internal/process/rowvalue", "internal/evidence/pollreport", "image", "delta", "image/loader", "topichash", "groups", "groups/record", "groups/offsetslog", "rebalance", "history", "store", "internal/facts/storm"}},

	"internal/facts/throttle": {why: "finds the replication throttles that apply to a replica", imports: []string{"brokerconfig", "image"}, pure: true},
	"internal/answer/safety": {
		why:     "decides whether a planned change is safe",
		imports: []string{"brokerconfig", "findings", "groups", "health", "image", "internal/facts/throttle", "lag", "web/api", "whatif"}, pure: true},
	"internal/answer/ownproblem": {
		why:     "decides whether outdated data is kraftside's own problem",
		imports: []string{"groups/offsetslog", "internal/answer/incident", "metadatalog", "pipeline"}},

	"lag": {
		why:     "tracks consumer lag in messages and in time, and forecasts its consequences",
		imports: []string{"internal/facts/steady", "internal/answer/incident", "internal/evidence/pollreport", "internal/connection/inflight", "internal/facts/lagarchive", "internal/facts/baseline", "brokerconfig", "image", "groups", "rebalance", "pipeline"}},
	"lag/logends": {
		why:     "reads a broker's log end offsets from its disk or over the network, at a limited rate",
		imports: []string{"internal/connection/backpressure", "internal/process/pause", "internal/connection/inflight", "internal/connection/refusal", "internal/recordbatch", "internal/evidence/logdir", "internal/evidence/sharerecord", "image", "groups", "lag"}},
	"lag/lagtest": {why: "a simulated broker with producers and groups, for tests of lag reporting", imports: []string{"*", "web/webtest"}, testing: true},
	"findings": {
		why:     "diagnoses a group from its state, commits, lag and metadata",
		imports: []string{"internal/rules", "internal/rules/rootcause", "internal/answer/incident", "image", "groups", "rebalance", "pipeline", "lag", "health"}, pure: true},
	"internal/rules": {
		why:     "the rule for each kind of finding, with its wording and manual, and the driver that runs the rules",
		imports: []string{"internal/facts/throttle", "internal/facts/isrshrink", "internal/facts/steady", "internal/answer/manualurl", "internal/facts/lagarchive", "internal/answer/nearest", "metadatalog/record", "internal/facts/aclset", "internal/facts/baseline", "internal/evidence/connect", "internal/rules/rootcause", "internal/answer/incident", "internal/facts/measure", "brokerconfig", "delta", "history", "image", "groups", "rebalance", "pipeline", "lag", "health", "internal/facts/storm", "internal/answer/namepattern"}, pure: true},
	"health": {
		why:     "derives cluster problems from an image, including the brokers that are unsafe to restart",
		imports: []string{"brokerconfig", "image", "metadatalog"}},
	"admin/internal/acl":   {why: "evaluates ACLs as Kafka's standard authorizer does", imports: []string{"internal/facts/aclset", "image", "groups"}},
	"admin/internal/authn": {why: "authenticates Admin API clients with SASL or certificates", imports: []string{"image", "internal/process/reload"}},
	"admin": {
		why:     "serves read-only Kafka protocol requests from the view",
		imports: []string{"internal/connection/inflight", "internal/connection/loopback", "brokerconfig", "internal/wire", "internal/process/pause", "lag", "lag/logends", "metadatalog", "metadatalog/record", "pipeline", "image", "groups", "admin/internal/acl", "admin/internal/authn"}},
	"web/api": {
		why:     "the JSON types of the HTTP API, shared by the server, its peers and the CLI",
		imports: []string{"internal/facts/lagarchive", "internal/facts/aclset", "internal/facts/authority", "internal/facts/baseline", "internal/evidence/consumerprotocol", "internal/rules/rootcause", "internal/answer/incident", "internal/answer/nearest", "brokerconfig", "findings", "health", "lag", "pipeline", "store", "metadatalog", "groups/offsetslog", "image", "delta", "groups", "topichash", "rebalance", "history", "whatif", "internal/output/display", "internal/rules"}},
	"web/internal/timeline": {
		why:     "summarizes the changes and rebalances of a period in one response of bounded size",
		imports: []string{"delta", "web/api", "groups", "history", "pipeline", "rebalance"}},
	"web/ui": {why: "embeds and serves the web UI", imports: []string{"docs"}},
	"web": {
		why:     "HTTP server: health, metrics, and the JSON API for one sidecar or, through its peers, for all",
		imports: []string{"internal/answer/safety", "brokerconfig", "internal/facts/lagarchive", "internal/answer/ownproblem", "internal/output/report", "internal/facts/authority", "internal/connection/loopback", "internal/process/pause", "findings", "health", "lag", "internal/process/reload", "web/api", "internal/process/textfile", "web/internal/timeline", "web/ui", "pipeline", "store", "image", "delta", "groups", "rebalance", "history", "whatif", "internal/output/display", "internal/answer/incident"}},
	"web/webtest": {why: "a pipeline fed from lines of text, for tests of the code that serves its views", imports: []string{"*"}, testing: true},
	"telemetry": {
		why:     "OpenTelemetry metrics, and a trace, log record and log line for each rebalance",
		imports: []string{"findings", "health", "lag", "internal/answer/incident", "internal/process/pause", "internal/process/supervisor", "metadatalog", "groups/offsetslog", "image", "groups", "topichash", "rebalance", "store", "pipeline", "web/api"}},
	"sidecar/internal/logtail": {
		why: "follows a broker's application log in files or datagrams", imports: []string{"internal/process/pause"}},
	"sidecar/internal/contact": {why: "checks whether brokers and controllers respond, and when their certificates expire",
		imports: []string{"delta", "groups/offsetslog", "image", "pipeline", "internal/connection/inflight", "internal/connection/kafkaclient", "internal/connection/refusal", "internal/process/pause"}},
	"sidecar/internal/connectstatus": {
		why:     "reads a Kafka Connect status topic",
		imports: []string{"internal/connection/backpressure", "internal/connection/inflight", "image", "internal/evidence/connect", "internal/recordbatch", "internal/connection/refusal"}},
	"sidecar/internal/access": {
		why:     "finds out what a cluster lets kraftside read, and which ACLs are missing",
		imports: []string{"internal/connection/inflight", "internal/process/config", "internal/connection/kafkaclient", "internal/connection/refusal", "metadatalog"}},
	"sidecar/internal/metadatapoll": {
		why:     "polls brokers for the metadata, and converts the differences to metadata records",
		imports: []string{"internal/connection/backpressure", "groups", "internal/connection/inflight", "internal/connection/kafkaclient", "internal/process/pause", "internal/evidence/pollreport", "internal/connection/refusal", "metadatalog", "metadatalog/record", "image", "pipeline"}},
	"sidecar/internal/diskwatch": {
		why:     "reads the brokers' disks, and forecasts when they are full",
		imports: []string{"internal/connection/backpressure", "internal/connection/inflight", "internal/connection/refusal", "internal/evidence/volume", "internal/facts/diskforecast", "internal/process/pause", "image", "pipeline"}},
	"sidecar/internal/grouppoll": {
		why:     "polls the group coordinators, and converts the differences to __consumer_offsets records",
		imports: []string{"internal/connection/backpressure", "lag", "internal/evidence/loadorder", "internal/connection/inflight", "internal/process/pause", "internal/evidence/pollreport", "internal/recordbatch", "internal/connection/refusal", "image", "groups", "groups/record", "groups/offsetslog"}},
	"sidecar/internal/trafficwatch": {
		why:     "reads the high watermarks of all partitions, from the brokers and the peers",
		imports: []string{"brokerconfig", "image", "internal/connection/inflight", "internal/connection/refusal", "internal/process/pause", "internal/process/rowvalue", "lag", "lag/logends", "pipeline"}},
	"sidecar/internal/stormwatch": {
		why:     "finds the topics that a storm of producer IDs writes to",
		imports: []string{"image", "lag", "lag/logends", "pipeline", "internal/connection/backpressure", "internal/connection/inflight", "internal/evidence/logdir", "internal/evidence/newproducers", "internal/process/pause"}},
	"sidecar/internal/topicprobe": {
		why:     "measures the sizes and the write rates of topics on request",
		imports: []string{"image", "internal/connection/backpressure", "internal/connection/inflight", "internal/connection/refusal", "internal/process/pause", "lag", "lag/logends", "pipeline", "sidecar/internal/trafficwatch", "web/api"}},
	"sidecar/internal/replicalag": {
		why: "measures how far out-of-sync replicas are behind their leaders", imports: []string{"health"}},
	"sidecar/internal/alerts": {
		why:     "decides which findings, rebalances and cluster problems a sidecar sends notifications about",
		imports: []string{"internal/answer/ownproblem", "image", "internal/facts/lagarchive", "internal/process/config", "internal/rules/rootcause", "internal/answer/incident", "internal/output/notify", "delta", "findings", "lag", "pipeline", "rebalance", "web/api", "internal/facts/authority", "internal/rules"}},
	"sidecar": {
		why:     "the lifecycle of the run command: startup order, retries and shutdown order",
		imports: []string{"internal/connection/backpressure", "internal/answer/incident", "internal/answer/manualurl", "internal/evidence/loadorder", "internal/connection/inflight", "sidecar/internal/contact", "sidecar/internal/trafficwatch", "sidecar/internal/topicprobe", "sidecar/internal/replicalag", "sidecar/internal/connectstatus", "sidecar/internal/diskwatch", "internal/evidence/volume", "sidecar/internal/logtail", "brokerconfig", "health", "lag", "lag/logends", "findings", "internal/output/notify", "sidecar/internal/alerts", "sidecar/internal/access", "sidecar/internal/grouppoll", "sidecar/internal/metadatapoll", "internal/evidence/pollreport", "internal/connection/refusal", "internal/process/pause", "internal/process/supervisor", "internal/process/config", "internal/connection/kafkaclient", "metadatalog", "groups", "groups/offsetslog", "image", "image/loader", "pipeline", "rebalance", "store", "admin", "web", "web/api", "telemetry", "sidecar/internal/stormwatch"}},
	"demo/internal/replay": {
		why:     "plays a recorded cluster through a pipeline and a lag tracker, and configures the servers for them",
		imports: []string{"admin", "internal/recordbatch", "internal/evidence/recording", "brokerconfig", "metadatalog", "groups/offsetslog", "pipeline", "lag", "findings", "store", "web"}},
	"demo": {
		why:     "a recorded cluster, and a player that replays it through the pipeline",
		imports: []string{"internal/process/pause", "internal/evidence/recording", "demo/internal/replay", "delta", "image/loader", "topichash", "groups", "rebalance", "store", "pipeline", "internal/cli"}},
	"charts": {why: "embeds the Helm chart for the commands that need it"},
	"docs":   {why: "embeds the manual"},

	"cmd/internal/command": {why: "parses the command line, wires up the packages below, and runs the commands", imports: []string{"*"}},
	"cmd/internal/cli":     {why: "conventions of all commands: exit codes, one-line errors and suggestions", imports: []string{"internal/output/display", "internal/answer/nearest"}},
	"cmd/internal/logfile": {
		why:     "finds the log files that a command line names, and reads their batches",
		imports: []string{"cmd/internal/cli", "internal/evidence/logdir", "internal/recordbatch", "metadatalog/record", "internal/output/display"}},
	"cmd/internal/manual": {
		why:     "prints topics of the embedded manual as terminal text; kraftside-run must not link it",
		imports: []string{"docs", "internal/output/display"}},
	"cmd/internal/timetext":       {why: "parses times as people type or paste them; kraftside-run must not link it"},
	"cmd/internal/mcpserver":      {why: "offers the queries as tools of the Model Context Protocol", imports: []string{"cmd/internal/cli"}},
	"internal/evidence/textlog":   {why: "decodes saved or piped logs, and parses the name of their time zone"},
	"internal/evidence/unwrap":    {why: "recovers an application's lines from archives, exports and prefixed text, oldest first", imports: []string{"internal/evidence/textlog"}},
	"internal/evidence/serverlog": {why: "reads saved application logs of brokers, and determines their time zones", imports: []string{"web/api", "internal/evidence/textlog"}},
	"internal/evidence/applog":    {why: "reads a consumer application's logs and thread dumps into facts and quotes", imports: []string{"web/api", "internal/evidence/unwrap", "internal/output/secrets"}},
	"internal/evidence/workload": {
		why:     "follows a group's members to their Kubernetes pods, turns those into facts, and names them in findings",
		imports: []string{"internal/evidence/serverlog", "lag", "web/api", "internal/evidence/applog", "internal/rules", "internal/rules/rootcause"}},
	"cmd/internal/ask": {
		why:     "queries sidecars over HTTP for the commands, and merges their responses",
		imports: []string{"internal/answer/safety", "internal/facts/authority", "internal/process/pause", "cmd/internal/cli", "internal/process/textfile", "web/api", "whatif"}},
	"cmd/internal/answer": {
		why:     "output of the query commands and the web UI: human-readable text and JSON values",
		imports: []string{"internal/answer/safety", "internal/output/secrets", "internal/rules", "cmd/internal/cli", "internal/evidence/applog", "internal/evidence/workload", "health", "lag", "topichash", "pipeline", "web/api", "whatif", "internal/rules/rootcause", "internal/output/display"}},
	"cmd/internal/target": {
		why:     "stores the user's names for clusters",
		imports: []string{"cmd/internal/cli", "internal/process/textfile"}},
	"cmd/internal/offline": {
		why:     "serves queries from log files, using the sidecar's pipeline and server",
		imports: []string{"internal/answer/safety", "cmd/internal/ask", "cmd/internal/cli", "cmd/internal/logfile", "internal/evidence/logdir", "internal/recordbatch", "metadatalog/record", "metadatalog", "image/loader", "groups", "groups/offsetslog", "pipeline", "findings", "web", "web/api", "whatif", "internal/output/display", "internal/evidence/newproducers"}},
	"cmd/internal/dump": {
		why:     "prints the records of log files, as JSON like Kafka's own dump tool",
		imports: []string{"cmd/internal/cli", "cmd/internal/logfile", "internal/evidence/logdir", "internal/recordbatch", "internal/wire", "metadatalog/record", "groups/record", "internal/evidence/sharerecord", "internal/evidence/transactionrecord", "internal/output/display"}},
	"test/dumptest": {why: "compares dump's JSON with the output of Kafka's dump tool", testing: true},
	"cmd/internal/imagediff": {
		why:     "describes the differences between two images, for diff and check",
		imports: []string{"cmd/internal/cli", "cmd/internal/logfile", "internal/evidence/logdir", "internal/recordbatch", "internal/wire", "metadatalog", "metadatalog/record", "image", "delta", "image/loader", "internal/output/display"}},
	"cmd/internal/check": {
		why:     "verifies log files against the replay rules",
		imports: []string{"cmd/internal/cli", "cmd/internal/logfile", "internal/evidence/logdir", "internal/recordbatch", "metadatalog/record", "internal/evidence/sharerecord", "internal/evidence/transactionrecord", "image", "delta", "image/loader", "cmd/internal/imagediff", "groups", "groups/offsetslog", "internal/output/display"}},
	"cmd/internal/snippet": {
		why:     "renders the chart's snippets for broker pods without Helm",
		imports: []string{"charts", "internal/answer/nearest"}},
	"cmd/internal/kubernetes": {
		why:     "inspects and modifies broker pods and their sidecars, using the user's kubeconfig",
		imports: []string{"internal/process/pause", "internal/process/supervisor", "cmd/internal/cli", "internal/output/display"}},
	"cmd/internal/runner": {
		why:     "the run command, which both binaries share",
		imports: []string{"charts", "cmd/internal/cli", "internal/process/config", "internal/output/display", "internal/process/supervisor", "sidecar"}},
	"cmd/kraftside-run": {
		why:     "the run command alone, which needs less memory",
		imports: []string{"cmd/internal/cli", "cmd/internal/runner", "internal/output/display"}},
	"cmd/kraftside": {why: "the kraftside binary", imports: []string{"cmd/internal/command"}},
	"cmd/sidecar":   {why: "the same binary under its former name", imports: []string{"cmd/internal/command"}},
	"examples/kadm": {why: "an example client of the Admin API endpoint, which docs/admin.md shows"},
	"dist/image":    {why: "builds the container image as an OCI layout without Docker; a separate module"},

	"test/await":                        {why: "polls real servers in tests, with a deadline", testing: true},
	"test/logforms":                     {why: "writes a log again as the exports, prefixed texts and archives that people receive", testing: true},
	"test/sampling":                     {why: "shortens slow tests under go test -short", testing: true},
	"test/kraftsidebin":                 {why: "builds the kraftside binary for tests that run it", testing: true},
	"test/kafkatools":                   {why: "runs the printed command lines with Kafka's own tools", imports: []string{"*"}, testing: true},
	"test/launch":                       {why: "runs sidecars as child processes of tests and benchmarks", imports: []string{"*"}, testing: true},
	"test/groupmember":                  {why: "runs a franz-go group member in the test process", testing: true},
	"test/realkafka":                    {why: "starts real Kafka brokers on loopback", imports: []string{"*"}, testing: true},
	"test/alertmanager":                 {why: "runs a real Alertmanager in tests, and receives its notifications", imports: []string{"*"}, testing: true},
	"test/topicadmin":                   {why: "creates and reassigns topics with given replicas on real Kafka", testing: true},
	"test/ci":                           {why: "checks the scripts that decide which tests run", testing: true},
	"test/docs":                         {why: "checks the links in the documentation", testing: true},
	"test/fields":                       {why: "sets every field of a struct, so that a test can name a field that was missed", testing: true},
	"test/released":                     {why: "has a released binary write a store that later releases must open", imports: []string{"*"}, testing: true},
	"test/recorder":                     {why: "records a real cluster's logs and its responses to a sidecar", imports: []string{"*"}, testing: true},
	"test/recorded":                     {why: "a recording of a real cluster that tests replay and serve as the demo does", imports: []string{"*"}, testing: true},
	"test/simquorum":                    {why: "a simulated quorum, in simulated time or in real time", imports: []string{"*"}, testing: true},
	"test/e2e":                          {why: "runs scenarios on real Kafka (build tag e2e), and replays recordings of them", imports: []string{"*"}, testing: true},
	"test/scenarios":                    {why: "the library of scenarios with real clients, and their recordings (make record-score)", imports: []string{"*"}, testing: true},
	"test/scenarios/members":            {why: "runs a sarama or kafka-go group member; a separate module", testing: true},
	"test/manybrokers":                  {why: "checks large and distant clusters on mock brokers", imports: []string{"*"}, testing: true},
	"test/backpressure":                 {why: "checks that late, large and failed responses add no traffic", imports: []string{"*"}, testing: true},
	"test/access":                       {why: "checks the three access levels against real Kafka (make access)", imports: []string{"*"}, testing: true},
	"test/simcluster":                   {why: "serves a recorded cluster over Kafka's protocol in simulated time", imports: []string{"*"}, testing: true},
	"test/score":                        {why: "replays recorded scenarios to real sidecars, and grades them against the truth (make score)", imports: []string{"*"}, testing: true},
	"test/notifications":                {why: "counts notifications at a real Alertmanager during incidents on real Kafka (make notifications)", imports: []string{"*"}, testing: true},
	"test/paging":                       {why: "compares notifications with Prometheus's during faults on real Kafka (make paging)", imports: []string{"*"}, testing: true},
	"test/safety":                       {why: "checks the verdicts of whatif against clients on real Kafka (make safety)", imports: []string{"*"}, testing: true},
	"test/situations":                   {why: "reproduces operational incidents, and checks the output against Kafka's tools", imports: []string{"*"}, testing: true},
	"test/supervision":                  {why: "kills and starves the processes of run --follow-config, and checks that the first one stays up", imports: []string{"*"}, testing: true},
	"test/node":                         {why: "runs the chart and three brokers under a real kubelet, in namespaces of their own (make test-node)", imports: []string{"*"}, testing: true},
	"test/podfaults":                    {why: "lists the failures of consumers on Kubernetes, with the expected answers", testing: true},
	"test/soak":                         {why: "checks the sidecars against real Kafka during random faults (make soak)", imports: []string{"*"}, testing: true},
	"test/proxy":                        {why: "forwards loopback connections, so that tests can observe or cut them", imports: []string{"*"}, testing: true},
	"test/browser":                      {why: "drives the web UI in Chromium against recordings, synthetic clusters and real Kafka", imports: []string{"*"}, testing: true},
	"test/mcp":                          {why: "calls the MCP server with the official Python SDK", imports: []string{"*"}, testing: true},
	"test/jaeger":                       {why: "starts a real Jaeger on loopback and queries it for rebalance traces", imports: []string{"*"}, testing: true},
	"test/jaeger/build/elasticsearch":   {why: "a stub for a client that Jaeger links but never runs here; a separate module"},
	"test/jaeger/build/elasticsearch/*": {why: "the packages of the Elasticsearch client stub"},
	"test/jvm":                          {why: "runs Kafka's own classes: vectors, expected hashes, the JVM side of benchmarks", imports: []string{"*"}, testing: true},
	"test/bench":                        {why: "benchmarks on large snapshots, compared with the JVM", imports: []string{"*"}, testing: true},
	"test/bench/*": {
		why:     "single-purpose benchmarks, such as the JVM comparison; see their package comments",
		imports: []string{"*"}, testing: true},
	"test/surface": {why: "checks the public surface, from packages to chart values, against every released commit", imports: []string{"*"}, testing: true},
	"test/kube":    {why: "tests the Helm chart against Kubernetes' own code and an API server; a separate module", imports: []string{"*"}, testing: true},

	"test/scenarios/members/services/unseen/watermill": {why: "runs a Watermill service; a separate module", testing: true},
	"test/scenarios/members/publishers/golang":         {why: "runs a sarama producer; part of the members' module", testing: true},
	"test/scenarios/members/services/golang":           {why: "runs a service with a Go client library; part of the members' module", testing: true},
}

// everywhere are the packages that any package may import.
var everywhere = []string{"internal/process/sorting", "internal/facts/subject", "internal/facts/testimony", "internal/facts/traffic", "internal/answer/shortanswer", "internal/answer/kafkacmd", "internal/evidence/brokerlog", "internal/evidence/logline", "internal/facts/clientfacts", "internal/facts/podfacts", "internal/facts/clients", "internal/facts/departure", "internal/kafka", "internal/process/fault", "internal/rules/grouprules", "internal/answer/humanize", "internal/answer/wording"}

// layerOf returns the layer of dir: its own entry, or else the wildcard entry of its parent directory.
func layerOf(dir string) (l layer, known bool) {
	if l, known = layers[dir]; !known {
		l, known = layers[path.Dir(dir)+"/*"]
	}
	return l, known
}

// libraries lists third-party modules that are restricted to a few directories. Tests may import any of them.
var libraries = map[string][]string{
	"go.opentelemetry.io/":           {"telemetry", "cmd/internal/command"},
	"github.com/cockroachdb/pebble/": {"store", "store/storetest"},
	"github.com/getkin/kin-openapi/": nil, // the binary embeds the generated document
	"github.com/aws/":                {"internal/connection/kafkaclient"},
	"github.com/jcmturner/":          {"internal/connection/kafkaclient"},
	"k8s.io/":                        {"cmd/internal/kubernetes", "internal/evidence/recordedpods"},
	"github.com/spf13/cobra":         {"cmd/internal/command"},
	"github.com/spf13/pflag":         {"cmd/internal/command", "cmd/internal/runner", "cmd/kraftside-run", "internal/process/config"},
}

// mutators lists the packages that may derive one image from another. All others may only read images.
var mutators = []string{"delta"}

func TestTree(t *testing.T) {
	sources, err := parseTree(moduleRoot(t))
	require.NoError(t, err)
	require.Greater(t, len(sources), 20, "the sources were not found")
	for _, s := range sources {
		for _, v := range violations(s) {
			t.Error(v)
		}
	}
}

// TestNoUnusedImports keeps the table from permitting more than the code needs.
func TestNoUnusedImports(t *testing.T) {
	sources, err := parseTree(moduleRoot(t))
	require.NoError(t, err)
	used := map[[2]string]bool{}
	for _, s := range sources {
		for _, i := range s.file.Imports {
			if !s.test {
				used[[2]string{s.dir, strings.TrimPrefix(strings.Trim(i.Path.Value, `"`), module)}] = true
			}
		}
	}
	for dir, l := range layers {
		for _, name := range l.imports {
			if name != "*" && !used[[2]string{dir, name}] {
				t.Errorf("%s may import %s but does not; remove it from the table", dir, name)
			}
		}
	}
}

// readersOfState lists the packages under the top-level internal directory that examine the cluster's state, or its API form.
var readersOfState = []string{
	"internal/facts/storm", "internal/facts/isrshrink", "internal/facts/traffic", "internal/answer/ownproblem",
	"internal/facts/throttle", "internal/answer/safety",
	"internal/evidence/applog", "internal/evidence/serverlog", "internal/evidence/workload", "internal/rules", "internal/output/report",
}

// TestInternalIsTheLowestLayer checks that the rest of that directory imports no other part of the module.
func TestInternalIsTheLowestLayer(t *testing.T) {
	for dir, l := range layers {
		if !strings.HasPrefix(dir, "internal/") || slices.Contains(readersOfState, dir) {
			continue
		}
		for _, name := range l.imports {
			if !strings.HasPrefix(name, "internal/") || slices.Contains(readersOfState, name) {
				t.Errorf("%s must not import %s", dir, name)
			}
		}
	}
}

// moduleRoot returns the nearest directory with a go.mod, starting from the working directory.
func moduleRoot(t *testing.T) string {
	dir, err := os.Getwd()
	require.NoError(t, err)
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		require.NotEqual(t, filepath.Dir(dir), dir, "no go.mod above the test")
		dir = filepath.Dir(dir)
	}
}
