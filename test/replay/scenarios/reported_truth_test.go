//go:build unix

package scenarios

import "github.com/kraftside/kraftside/test/replay/score"

// reportedTruth returns the truth of one of reportedFaults. Its terms were added after the first run had been graded.
func reportedTruth(f reportedFault) score.Truth {
	// passed is a fault that does not hold up messages when the question is asked.
	passed := func(causes []string, symptoms ...string) score.Truth {
		return score.Truth{Fault: f.fault, Causes: causes, Symptoms: symptoms}
	}
	stops := func(causes []string, symptoms ...string) score.Truth { return halts(f.fault, causes, symptoms...) }
	gone := func(terms ...string) []string { return withChurn(append(terms, "stuck", "noConsumers")...) }
	oneShort := passed(append(because("commitsOneShort"), "commitsOneShort"), joined)
	sharedGroup := passed([]string{"subscriptionsDiffer"}, churn...)
	crashInSharedGroup := passed(sharedGroup.Causes, withChurn("cause/sessionTimeout")...)
	pollsLate := shown(stops(append(because("slowProcessing"), pollTimeout), gone("memberTimeouts", "crashLoop", "cause/application")...))
	truth := map[string]score.Truth{
		"activity-sink": {
			Fault: f.fault, Causes: []string{"offsetsSkipped", "offsetsJumped"}, Ongoing: true, Pages: true,
			LeavesNoTrace: true, Disguise: score.CommitsAnyway,
		},
		"rate-feed": oneShort, "usage-meter": oneShort, "stock-sync": oneShort, "email-digest": oneShort,
		"notification-hub": sharedGroup, "completions": crashInSharedGroup,
		"tweet-scraper": pollsLate, "hdfs-writer": pollsLate,

		"shipment-tracker": withoutTrace(passed(nil, joined, left, restart)),
		"audit-trail":      withoutTrace(passed(because("uncommittedWork"), joined)),
		"search-indexer":   shown(withoutTrace(passed(nil, joined))),
		"chat-push":        withoutTrace(passed(because("slowFetching"), joined, "rebalance/classicRebalance")),
		"sms-sender":       passed([]string{"aheadOfLog"}, joined, left, restart),
		"log-forwarder":    shown(passed(because("membersRejoin", "membersRestart"), withChurn("rebalanceStorm", "idleMembers")...)),
		"invoice-events":   {Fault: f.fault, Causes: because("commitsFail"), Symptoms: []string{"neverCommitted", joined}, Ongoing: true},
		"perf-reader":      {Fault: f.fault, Causes: []string{"idleMembers"}, Symptoms: []string{"neverCommitted", "cause/partitionPaused", joined}, Ongoing: true},

		"clickstream-etl":  shown(stops(because("commitsFail"), "stuck")),
		"bid-stream":       stops(because("commitsFail"), "stuck", joined),
		"event-dispatcher": stops(because("commitsFail"), "stuck"),
		"timer-events":     shown(stops(because("crashed"), gone(partitionsAdded)...)),
		"metrics-mirror":   stops(because("quota"), "stuck"),
		outageGroup:        shown(stops(because("brokerRestart"), gone("coordinatorUnavailable", "cause/crashed")...)),
		"geo-enricher":     shown(stops(because("crashed", "joinRefused"), gone()...)),
		"risk-scorer":      stops(because("partitionPaused"), "stuck"),
		"trace-ingest":     shown(stops(because("crashed"), gone(pollTimeout, "cause/slowProcessing")...)),
		"access-logs":      shown(stops(because("membersRejoin"), withChurn("stuck", "rebalanceStorm")...)),
		"rest-bridge":      shown(stops(because("application"), "stuck", "fallingBehind", "behind")),
		"click-loader":     shown(stops(because("slowProcessing", "memberStopped"), gone(pollTimeout)...)),
		"metadata-service": shown(stops(because("crashed"), gone()...)),
	}[f.name]
	switch f.name {
	case "metrics-mirror":
		return placedIn(truth, score.Cluster)
	case outageGroup:
		return placedIn(truth, score.Application, score.Cluster+":coordinatorUnavailable")
	}
	return placedIn(truth, score.Application)
}
