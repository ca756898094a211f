//go:build unix

package scenarios

// terms holds the Causes and the Symptoms of a score.Truth, separated by spaces.
type terms struct{ causes, symptoms string }

const comingAndGoing = " " + joined + " " + left + " " + timedOut + " " + restart + " "

// blindTerms translates the needed answers of the blind trials into terms. The authors of those scenarios did not know the terms,
// so they were labelled after the first run. A scenario that is missing here has no true term.
var blindTerms = map[string]terms{
	"archive-loader":     {"offsetsJumped", ""},
	"booking-saga":       {"cause/undersized", "fallingBehind behind " + joined},
	"bus-reader":         {"aheadOfLog", "partitionsOffline"},
	"catalog-sync":       {"cause/processingSlowed", "fallingBehind behind"},
	"claims-service":     {"cause/accessRevoked", "topicUnsubscribed cause/accessDenied " + left},
	"click-tables":       {"cause/application", "stuck noConsumers" + comingAndGoing},
	"cluster-probe":      {"cause/brokerRestart", "noConsumers" + comingAndGoing + sessionTimeout},
	"collectd-bridge":    {"cause/undersized", "fallingBehind behind " + joined},
	"config-subscriber":  {"cause/accessRevoked", "noConsumers" + comingAndGoing + sessionTimeout},
	"connect-audit":      {"cause/connectorReconfigured", "stuck cause/application" + comingAndGoing},
	"connect-procedures": {"cause/slowProcessing", "stuck noConsumers cause/sinkBlocked" + comingAndGoing + pollTimeout},
	"connect-search":     {"cause/sinkBlocked", "neverCommitted " + joined},
	"connect-warehouse":  {"commitsOneShort", joined},
	"document-indexer":   {"", comingAndGoing},
	"edge-gateway":       {"brokerInterruption", "stuck cause/brokerUnreachable"},
	"host-metrics":       {"cause/offsetNotReset", "stuck messagesLost cause/recordsDeleted"},
	"ingest-events":      {"cause/slowProcessing", "noConsumers" + comingAndGoing + pollTimeout},
	"ingest-monitors":    {"cause/slowProcessing", "stuck noConsumers cause/application" + comingAndGoing + pollTimeout},
	"loan-events":        {"coordinatorUnavailable", ""},
	"location-traffic":   {"cause/application", "stuck"},
	"log-shipper":        {"cause/memberStopped", "stuck" + comingAndGoing + sessionTimeout},
	"notice-relay":       {"cause/shortRebalanceTimeout", "rebalanceStorm memberTimeouts" + comingAndGoing + pollTimeout},
	"order-status":       {"cause/badRecord", "stuck"},
	"packet-stages":      {"brokerInterruption", ""},
	"price-feed":         {"cause/unsupportedCodec", "stuck"},
	"quote-cache":        {"cause/coordinatorMoved", "noConsumers commitsWithoutMembers"},
	"span-grouper":       {"cause/badRecord", "stuck noConsumers cause/application" + comingAndGoing},
	"store_subscriber":   {"cause/groupIdChanged", "noConsumers " + left},
	"workflow-scheduler": {"partitionsOffline", ""},

	"change-mailer":     {"cause/coordinatorMoved", "offsetsRewound" + comingAndGoing},
	"connect-tables":    {"", joined},
	"coupon-issuer":     {"cause/coordinatorFault", "stuck coordinatorUnavailable"},
	"dataflow-step":     {"offsetResetApplied", "rebalanceWaiting" + comingAndGoing + sessionTimeout},
	"fleet-events":      {"offsetsRemoved", "offsetsExpiring offsetResetApplied" + comingAndGoing},
	"graph-generator":   {"rebalanceWaiting", "stuck cause/memberStopped " + preparing},
	"http-proxy":        {"cause/uncommittedWork", joined},
	"otlp-receiver":     {"cause/membersRejoin", "rebalanceStorm behind fallingBehind rebalance/classicRebalance"},
	"poi-pipeline":      {"cause/notResumed", "stuck" + comingAndGoing + sessionTimeout},
	"profile-updater":   {"cause/coordinatorMoved", "noConsumers" + comingAndGoing + sessionTimeout},
	"route-starter":     {"", comingAndGoing},
	"series-writer":     {"cause/slowFetching", "fallingBehind behind"},
	"settlement-reader": {"cause/fetchErrors", "neverCommitted " + joined},
	"tick-store":        {"cause/memberStopped", "stuck " + joined},
	"view-builder":      {"offsetsJumped", "behind " + joined},
}
