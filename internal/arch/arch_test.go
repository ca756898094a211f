package arch

import (
	"os"
	"path"
	"path/filepath"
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
	"internal/kafka":             {why: "distinct types for Kafka's IDs, offsets and epochs", pure: true},
	"kafka":                      {why: "importable names for the types in internal/kafka", pure: true},
	"internal/wire":              {why: "the primitive types of Kafka's encoding, decoded without trusting lengths", pure: true},
	"internal/fault":             {why: "recovers from panics, and decides which input to quarantine"},
	"internal/loopback":          {why: "decides which source addresses identify a client on the same host"},
	"internal/pause":             {why: "sleeps for a duration or until a context is done"},
	"internal/inflight":          {why: "keeps a slow broker or a tight request budget from delaying or failing other requests"},
	"internal/backpressure":      {why: "slows down the requests to a broker whose responses are late, large or failed", imports: []string{"internal/inflight", "internal/refusal"}},
	"internal/supervisor":        {why: "keeps the container running: restarts the worker, and stops it before it exhausts the memory"},
	"internal/refusal":           {why: "classifies the Kafka request errors that the readers of both logs share", pure: true},
	"internal/pollreport":        {why: "the results of polling that no record can express", pure: true},
	"internal/authority":         {why: "decides which sidecar is authoritative when several respond", pure: true},
	"internal/nearest":           {why: "suggests the closest match for a misspelled name", pure: true},
	"internal/manualurl":         {why: "builds links to the manual from the configured base URL", pure: true},
	"internal/textfile":          {why: "reads hand-edited text files, including files saved on Windows"},
	"internal/reload":            {why: "reloads parsed files when they are replaced", imports: []string{"internal/textfile"}},
	"internal/rowvalue":          {why: "encodes struct values in the store as CBOR", pure: true},
	"internal/baseline":          {why: "learns what is normal for each group, and derives the limits for its findings", imports: []string{"internal/rowvalue"}},
	"internal/incident":          {why: "remembers the problems of groups from start to recovery, and merges the sidecars' records", imports: []string{"internal/rowvalue"}},
	"internal/recordgen":         {why: "generates record codecs from field tables (make generate)"},
	"internal/recordgen/vectors": {why: "codec test vectors encoded by Kafka's own classes", testing: true},
	"internal/recordbatch":       {why: "record batches: framing, CRC, compression, segment and snapshot files", imports: []string{"internal/wire"}},
	"internal/logdir":            {why: "follows the log directory of one partition, read-only, while Kafka writes it", imports: []string{"internal/recordbatch"}},
	"internal/logdir/logdirtest": {
		why:     "modifies a log directory the way Kafka does, for tests",
		imports: []string{"internal/recordbatch"}, testing: true},
	"internal/sharerecord":       {why: "records of the share coordinator, for dump", imports: []string{"internal/wire"}, pure: true},
	"internal/transactionrecord": {why: "records of the transaction coordinator, for dump", imports: []string{"internal/wire"}, pure: true},
	"internal/human":             {why: "formats names, counts, lists, durations and times for people, and parses durations and times", pure: true, imports: []string{"internal/wire"}},
	"internal/measure":           {why: "ages and counts that know whether they are exact or a bound", pure: true},
	"internal/aclset":            {why: "matches requests against a set of ACLs"},
	"internal/logline":           {why: "finds the timestamp, the level and the message in a line of any log", pure: true},
	"internal/clientfacts":       {why: "the typed facts from an application's log and thread dump", pure: true},
	"internal/brokerlog":         {why: "turns the lines of a broker's application log into events, and retains them"},
	"internal/steady":            {why: "what the lag tracker tells the diagnosis about a group that keeps up"},
	"internal/lagarchive":        {why: "each group's past lag, at a resolution that coarsens with age"},
	"web/internal/report":        {why: "writes an incident or a period as Markdown", imports: []string{"internal/differential", "web/api"}},
	"internal/connect":           {why: "the states of Kafka Connect's connectors and tasks", imports: []string{"internal/secrets"}, pure: true},
	"internal/secrets":           {why: "masks credentials in quoted text", pure: true},
	"internal/brief":             {why: "the short answer about a finding, which every output renders", pure: true},
	"internal/kafkacmd":          {why: "builds the Kafka commands that remedies print", pure: true},
	"internal/differential":      {why: "the result of testing the candidate causes of a symptom", pure: true},
	"internal/sentence":          {why: "renders plain values as human-readable sentences", pure: true},
	"internal/display":           {why: "lays out output: text with colors and tables, JSON, YAML and progress", imports: []string{"internal/wire"}},
	"internal/recording":         {why: "reads a recorded cluster: both logs, and the brokers' responses to a sidecar", imports: []string{"internal/recordbatch"}},
	"internal/cli":               {why: "keeps the released import path of the type of demo.Options.Out", imports: []string{"internal/display"}},
	"internal/config":            {why: "the configuration of run: each setting is a flag, a file key and an environment variable", imports: []string{"internal/clientprops", "internal/textfile", "internal/nearest"}},
	"internal/grouprules":        {why: "resolves the labels, lag objective and ignore flag that the configuration gives a group", pure: true},
	"internal/clientprops":       {why: "parses the configuration files of Kafka clients, including the JAAS line", pure: true},
	"internal/certfile":          {why: "decodes certificates and keys from PEM, JKS and PKCS12", imports: []string{"internal/textfile"}},
	"internal/kafkaclient": {
		why:     "connections to brokers and controllers: TLS, authentication and advice on failures",
		imports: []string{"internal/inflight", "internal/certfile", "internal/config", "internal/pause", "internal/textfile"}},
	"internal/notify": {
		why:     "decides when alerts fire and resolve, and delivers them to Alertmanager and a webhook",
		imports: []string{"internal/config", "internal/differential", "internal/pause", "internal/textfile"}},
	"internal/consumerprotocol": {
		why:     "inspects the encoding of classic consumers' subscriptions and assignments",
		imports: []string{"internal/wire"}, pure: true},
	"internal/departure": {why: "determines why a member may have left its group, and recognizes a client that returns", pure: true},
	"internal/clients": {
		why:     "recognizes client libraries, and describes their settings and features",
		imports: []string{"internal/consumerprotocol"}, pure: true},
	"internal/arch": {why: "this test", testing: true},

	"metadatalog/record": {why: "metadata record types and control records (generated)", imports: []string{"internal/wire"}, pure: true},
	"metadatalog": {
		why:     "reads the metadata log from a quorum, a log directory or a file, and yields committed batches only",
		imports: []string{"internal/backpressure", "internal/inflight", "internal/pollreport", "internal/pause", "internal/refusal", "metadatalog/record", "internal/recordbatch", "internal/logdir"}},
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
		imports: []string{"brokerconfig", "metadatalog/record", "image", "delta", "internal/rowvalue"}, pure: true},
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
	"internal/loadorder": {why: "says which partitions of __consumer_offsets to load first"},
	"groups/offsetslog": {
		why:     "reads partitions of __consumer_offsets, at a limited rate",
		imports: []string{"internal/backpressure", "internal/loadorder", "internal/inflight", "internal/pause", "internal/pollreport", "internal/refusal", "groups", "internal/recordbatch", "internal/logdir"}},
	"rebalance/internal/turnover": {why: "tracks the members that join and leave during an episode", pure: true},
	"rebalance/internal/episode": {
		why:     "groups rebalances into episodes, such as the rebalances of one deployment",
		imports: []string{"brokerconfig", "groups", "rebalance/internal/turnover"}, pure: true},
	"rebalance/internal/advice": {
		why:     "finds the settings that would have avoided rebalances or shortened their pauses",
		imports: []string{"groups", "rebalance/internal/episode", "rebalance/internal/turnover"}, pure: true},
	"rebalance": {
		why: "explains group epoch bumps from the records in both logs",
		imports: []string{"brokerconfig", "groups", "groups/record", "topichash", "history", "image", "delta", "internal/rowvalue",
			"rebalance/internal/turnover", "rebalance/internal/episode", "rebalance/internal/advice"}, pure: true},
	"whatif": {
		why:     "predicts the bumps and outages of a planned change, by replaying the records that the controller would write",
		imports: []string{"internal/nearest", "brokerconfig", "health", "groups", "groups/assignor", "topichash", "history", "image", "delta", "metadatalog/record"}, pure: true},
	"store": {
		why:     "persists the image, hashes, groups, history and offsets in Pebble",
		imports: []string{"image", "delta", "topichash", "groups", "rebalance", "metadatalog/record"}},
	"store/storetest": {why: "failing disks, and stores written by a later release, for tests", testing: true},
	"pipeline": {
		why:     "the single writer: feeds both logs, in bounded slices, to every stateful component",
		imports: []string{"internal/lagarchive", "internal/connect", "brokerconfig", "metadatalog", "metadatalog/record", "internal/recordbatch", "internal/baseline", "internal/incident", "internal/rowvalue", "internal/pollreport", "image", "delta", "image/loader", "topichash", "groups", "groups/record", "groups/offsetslog", "rebalance", "history", "store"}},

	"lag": {
		why:     "tracks consumer lag in messages and in time, and forecasts its consequences",
		imports: []string{"internal/steady", "internal/incident", "internal/pollreport", "internal/inflight", "internal/lagarchive", "internal/baseline", "brokerconfig", "image", "groups", "rebalance", "pipeline"}},
	"lag/logends": {
		why:     "reads a broker's log end offsets from its disk or over the network, at a limited rate",
		imports: []string{"internal/backpressure", "internal/pause", "internal/inflight", "internal/refusal", "internal/recordbatch", "internal/logdir", "internal/sharerecord", "image", "groups", "lag"}},
	"lag/lagtest": {why: "a simulated broker with producers and groups, for tests of lag reporting", imports: []string{"*", "web/webtest"}, testing: true},
	"findings": {
		why:     "diagnoses a group from its state, commits, lag and metadata",
		imports: []string{"findings/internal/rules", "internal/differential", "internal/incident", "image", "groups", "rebalance", "pipeline", "lag"}, pure: true},
	"findings/internal/rules": {
		why:     "the rule for each kind of finding, with its wording and manual, and the driver that runs the rules",
		imports: []string{"internal/steady", "internal/manualurl", "internal/lagarchive", "internal/nearest", "metadatalog/record", "internal/aclset", "internal/baseline", "internal/connect", "internal/differential", "internal/incident", "internal/measure", "brokerconfig", "delta", "history", "image", "groups", "rebalance", "pipeline", "lag"}, pure: true},
	"health": {
		why:     "derives cluster problems from an image, including the brokers that are unsafe to restart",
		imports: []string{"brokerconfig", "image", "metadatalog"}},
	"admin/internal/acl":   {why: "evaluates ACLs as Kafka's standard authorizer does", imports: []string{"internal/aclset", "image", "groups"}},
	"admin/internal/authn": {why: "authenticates Admin API clients with SASL or certificates", imports: []string{"image", "internal/reload"}},
	"admin": {
		why:     "serves read-only Kafka protocol requests from the view",
		imports: []string{"internal/inflight", "internal/loopback", "brokerconfig", "internal/wire", "internal/pause", "lag", "lag/logends", "metadatalog", "metadatalog/record", "pipeline", "image", "groups", "admin/internal/acl", "admin/internal/authn"}},
	"web/api": {
		why:     "the JSON types of the HTTP API, shared by the server, its peers and the CLI",
		imports: []string{"internal/lagarchive", "internal/aclset", "internal/authority", "internal/baseline", "internal/consumerprotocol", "internal/differential", "internal/incident", "internal/nearest", "brokerconfig", "findings", "health", "lag", "pipeline", "store", "metadatalog", "groups/offsetslog", "image", "delta", "groups", "topichash", "rebalance", "history", "whatif", "internal/display"}},
	"web/internal/timeline": {
		why:     "summarizes the changes and rebalances of a period in one response of bounded size",
		imports: []string{"delta", "web/api", "groups", "history", "pipeline", "rebalance"}},
	"web/ui": {why: "embeds and serves the web UI", imports: []string{"docs"}},
	"web": {
		why:     "HTTP server: health, metrics, and the JSON API for one sidecar or, through its peers, for all",
		imports: []string{"brokerconfig", "internal/lagarchive", "web/internal/report", "internal/authority", "internal/loopback", "internal/pause", "findings", "health", "lag", "internal/reload", "web/api", "internal/textfile", "web/internal/timeline", "web/ui", "pipeline", "store", "image", "delta", "groups", "rebalance", "history", "whatif", "internal/display"}},
	"web/webtest": {why: "a pipeline fed from lines of text, for tests of the code that serves its views", imports: []string{"*"}, testing: true},
	"telemetry": {
		why:     "OpenTelemetry metrics, and a trace, log record and log line for each rebalance",
		imports: []string{"findings", "health", "lag", "internal/incident", "internal/pause", "internal/supervisor", "metadatalog", "groups/offsetslog", "image", "groups", "topichash", "rebalance", "store", "pipeline", "web/api"}},
	"sidecar/internal/logtail": {
		why: "follows a broker's application log in files or datagrams", imports: []string{"internal/pause"}},
	"sidecar/internal/connectstatus": {
		why:     "reads a Kafka Connect status topic",
		imports: []string{"internal/backpressure", "internal/inflight", "image", "internal/connect", "internal/recordbatch", "internal/refusal"}},
	"sidecar/internal/access": {
		why:     "finds out what a cluster lets kraftside read, and which ACLs are missing",
		imports: []string{"internal/inflight", "internal/config", "internal/kafkaclient", "internal/refusal", "metadatalog"}},
	"sidecar/internal/metadatapoll": {
		why:     "polls brokers for the metadata, and converts the differences to metadata records",
		imports: []string{"internal/backpressure", "groups", "internal/inflight", "internal/kafkaclient", "internal/pause", "internal/pollreport", "internal/refusal", "metadatalog", "metadatalog/record", "image", "pipeline"}},
	"sidecar/internal/grouppoll": {
		why:     "polls the group coordinators, and converts the differences to __consumer_offsets records",
		imports: []string{"internal/backpressure", "lag", "internal/loadorder", "internal/inflight", "internal/pause", "internal/pollreport", "internal/recordbatch", "internal/refusal", "image", "groups", "groups/record", "groups/offsetslog"}},
	"sidecar/internal/alerts": {
		why:     "decides which findings, rebalances and cluster problems a sidecar sends notifications about",
		imports: []string{"image", "internal/lagarchive", "internal/config", "internal/differential", "internal/incident", "internal/notify", "delta", "findings", "health", "pipeline", "rebalance", "web/api"}},
	"sidecar": {
		why:     "the lifecycle of the run command: startup order, retries and shutdown order",
		imports: []string{"internal/backpressure", "internal/incident", "internal/manualurl", "internal/loadorder", "internal/inflight", "sidecar/internal/connectstatus", "sidecar/internal/logtail", "brokerconfig", "health", "lag", "lag/logends", "findings", "internal/notify", "sidecar/internal/alerts", "sidecar/internal/access", "sidecar/internal/grouppoll", "sidecar/internal/metadatapoll", "internal/pollreport", "internal/refusal", "internal/pause", "internal/supervisor", "internal/config", "internal/kafkaclient", "metadatalog", "groups", "groups/offsetslog", "image", "image/loader", "pipeline", "rebalance", "store", "admin", "web", "web/api", "telemetry"}},
	"demo/internal/replay": {
		why:     "plays a recorded cluster through a pipeline and a lag tracker, and configures the servers for them",
		imports: []string{"admin", "internal/recordbatch", "internal/recording", "brokerconfig", "metadatalog", "groups/offsetslog", "pipeline", "lag", "findings", "store", "web"}},
	"demo": {
		why:     "a recorded cluster, and a player that replays it through the pipeline",
		imports: []string{"internal/pause", "internal/recording", "demo/internal/replay", "delta", "image/loader", "topichash", "groups", "rebalance", "store", "pipeline", "internal/cli"}},
	"charts": {why: "embeds the Helm chart for the commands that need it"},
	"docs":   {why: "embeds the manual"},

	"cmd/internal/command": {why: "parses the command line, wires up the packages below, and runs the commands", imports: []string{"*"}},
	"cmd/internal/cli":     {why: "conventions of all commands: exit codes, one-line errors and suggestions", imports: []string{"internal/display", "internal/nearest"}},
	"cmd/internal/logfile": {
		why:     "finds the log files that a command line names, and reads their batches",
		imports: []string{"cmd/internal/cli", "internal/logdir", "internal/recordbatch", "metadatalog/record", "internal/display"}},
	"cmd/internal/manual": {
		why:     "prints topics of the embedded manual as terminal text; kraftside-run must not link it",
		imports: []string{"docs", "internal/display"}},
	"cmd/internal/mcpserver": {why: "offers the queries as tools of the Model Context Protocol", imports: []string{"cmd/internal/cli"}},
	"cmd/internal/textlog":   {why: "decodes saved or piped logs, and parses the name of their time zone"},
	"cmd/internal/serverlog": {why: "reads saved application logs of brokers, and determines their time zones", imports: []string{"web/api", "cmd/internal/textlog"}},
	"cmd/internal/applog":    {why: "reads a consumer application's logs and thread dumps into facts and quotes", imports: []string{"web/api", "internal/secrets"}},
	"cmd/internal/workload": {
		why:     "follows a group's members to their Kubernetes pods, and finds there why they stop",
		imports: []string{"web/api", "cmd/internal/applog", "internal/differential"}},
	"cmd/internal/ask": {
		why:     "queries sidecars over HTTP for the commands, and merges their responses",
		imports: []string{"internal/authority", "internal/pause", "cmd/internal/cli", "internal/textfile", "web/api", "whatif"}},
	"cmd/internal/answer": {
		why:     "output of the query commands and the web UI: human-readable text and JSON values",
		imports: []string{"cmd/internal/cli", "cmd/internal/applog", "cmd/internal/workload", "health", "lag", "topichash", "pipeline", "web/api", "whatif", "internal/differential", "internal/display"}},
	"cmd/internal/target": {
		why:     "stores the user's names for clusters",
		imports: []string{"cmd/internal/cli", "internal/textfile"}},
	"cmd/internal/offline": {
		why:     "serves queries from log files, using the sidecar's pipeline and server",
		imports: []string{"cmd/internal/ask", "cmd/internal/cli", "cmd/internal/logfile", "internal/logdir", "internal/recordbatch", "metadatalog/record", "metadatalog", "image/loader", "groups", "groups/offsetslog", "pipeline", "findings", "web", "web/api", "whatif", "internal/display"}},
	"cmd/internal/dump": {
		why:     "prints the records of log files, as JSON like Kafka's own dump tool",
		imports: []string{"cmd/internal/cli", "cmd/internal/logfile", "internal/logdir", "internal/recordbatch", "internal/wire", "metadatalog/record", "groups/record", "internal/sharerecord", "internal/transactionrecord", "internal/display"}},
	"test/dumptest": {why: "compares dump's JSON with the output of Kafka's dump tool", testing: true},
	"cmd/internal/imagediff": {
		why:     "describes the differences between two images, for diff and check",
		imports: []string{"cmd/internal/cli", "cmd/internal/logfile", "internal/logdir", "internal/recordbatch", "internal/wire", "metadatalog", "metadatalog/record", "image", "delta", "image/loader", "internal/display"}},
	"cmd/internal/check": {
		why:     "verifies log files against the replay rules",
		imports: []string{"cmd/internal/cli", "cmd/internal/logfile", "internal/logdir", "internal/recordbatch", "metadatalog/record", "internal/sharerecord", "internal/transactionrecord", "image", "delta", "image/loader", "cmd/internal/imagediff", "groups", "groups/offsetslog", "internal/display"}},
	"cmd/internal/snippet": {
		why:     "renders the chart's snippets for broker pods without Helm",
		imports: []string{"charts", "internal/nearest"}},
	"cmd/internal/kubernetes": {
		why:     "inspects and modifies broker pods and their sidecars, using the user's kubeconfig",
		imports: []string{"internal/pause", "internal/recording", "internal/supervisor", "cmd/internal/cli", "internal/display"}},
	"cmd/internal/runner": {
		why:     "the run command, which both binaries share",
		imports: []string{"charts", "cmd/internal/cli", "internal/config", "internal/display", "internal/supervisor", "sidecar"}},
	"cmd/kraftside-run": {
		why:     "the run command alone, which needs less memory",
		imports: []string{"cmd/internal/cli", "cmd/internal/runner", "internal/display"}},
	"cmd/kraftside": {why: "the kraftside binary", imports: []string{"cmd/internal/command"}},
	"cmd/sidecar":   {why: "the same binary under its former name", imports: []string{"cmd/internal/command"}},
	"examples/kadm": {why: "an example client of the Admin API endpoint, which docs/admin.md shows"},
	"dist/image":    {why: "builds the container image as an OCI layout without Docker; a separate module"},

	"test/await":                        {why: "polls real servers in tests, with a deadline", testing: true},
	"test/sampling":                     {why: "shortens slow tests under go test -short", testing: true},
	"test/kraftsidebin":                 {why: "builds the kraftside binary for tests that run it", testing: true},
	"test/launch":                       {why: "runs sidecars as child processes of tests and benchmarks", imports: []string{"*"}, testing: true},
	"test/groupmember":                  {why: "runs a franz-go group member in the test process", testing: true},
	"test/realkafka":                    {why: "starts real Kafka brokers on loopback", imports: []string{"*"}, testing: true},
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
	"test/scenarios/members/services/golang":           {why: "runs a service with a Go client library; part of the members' module", testing: true},
}

// everywhere are the packages that any package may import.
var everywhere = []string{"internal/brief", "internal/kafkacmd", "internal/brokerlog", "internal/logline", "internal/clientfacts", "internal/clients", "internal/departure", "internal/kafka", "internal/fault", "internal/grouprules", "internal/human", "internal/sentence"}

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
	"github.com/aws/":                {"internal/kafkaclient"},
	"github.com/jcmturner/":          {"internal/kafkaclient"},
	"k8s.io/":                        {"cmd/internal/kubernetes"},
	"github.com/spf13/cobra":         {"cmd/internal/command"},
	"github.com/spf13/pflag":         {"cmd/internal/command", "cmd/internal/runner", "cmd/kraftside-run", "internal/config"},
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

// TestInternalIsTheLowestLayer checks that the top-level internal directory imports no other part of the module.
func TestInternalIsTheLowestLayer(t *testing.T) {
	for dir, l := range layers {
		for _, name := range l.imports {
			if strings.HasPrefix(dir, "internal/") && !strings.HasPrefix(name, "internal/") {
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
