//go:build unix

package scenarios

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/test/replay/score"
)

// blind4Scenarios returns the scenarios of testdata/blind-4.md with their truths. A scenario without one is healthy.
func blind4Scenarios() []scenario {
	truths := blind4ApplicationTruths()
	maps.Copy(truths, blind4BrokerTruths())
	maps.Copy(truths, blind4ClusterTruths())
	all := slices.Concat(blind4Applications(), blind4Brokers(), blind4Clusters())
	for i := range all {
		all[i].truth = truths[all[i].name]
		all[i].truth.IsErraticWhenPolled = all[i].truth.Fault != ""
	}
	return all
}

// mayPage marks a fault after which messages still flow, but late, repeatedly or with less redundancy.
func mayPage(t score.Truth) score.Truth {
	t.Pages = false
	t.MayPage = true
	return t
}

// spreadsFrom marks a fault of a broker or of the cluster that may affect every group of its batch.
func spreadsFrom(subject score.Subject, t score.Truth) score.Truth {
	t.Subject = subject
	t.Spreads = true
	t.Places = append(t.Places, score.Cluster)
	return t
}

// also adds true effects of a fault.
func also(t score.Truth, effects ...string) score.Truth {
	t.Symptoms = slices.Concat(t.Symptoms, effects)
	return t
}

// inTopic marks a fault of a topic's producers.
func inTopic(name string, t score.Truth) score.Truth {
	t.Subject = score.Topic(name)
	return t
}

func blind4ApplicationTruths() map[string]score.Truth {
	inApplication := func(t score.Truth) score.Truth { return placedIn(t, score.Application) }
	inTraffic := func(t score.Truth) score.Truth { return placedIn(t, score.Traffic) }
	hot := []string{"hotPartition", "cause/hotPartition"}
	return map[string]score.Truth{
		"event-ingest": inApplication(halts("a restarted static member is rejected, and keeps polling",
			because("joinRefused"), withChurn("noConsumers", "stuck")...)),
		"bulk-import": inApplication(halts("the consumer crashes after joining, and its process keeps running",
			because("crashed"), withChurn("noConsumers", "stuck")...)),
		"reconciler": inApplication(mayPage(slows("a downstream service slows processing to below the input rate",
			because("processingSlowed")))),
		"price-ticks": inTopic("price-ticks", inApplication(score.Truth{
			Fault: "a failed static initializer makes every send fail", Symptoms: []string{"topicSilent", "trafficDropped"}, Pages: true,
			LeavesNoTrace: true,
		})),
		"profile-events": inTraffic(mayPage(slows("the producer's key changes from the user to the country", hot, "cause/trafficGrew"))),
		"visit-recorder": inApplication(halts("one message takes many minutes to process", because("badRecord"), "stuck")),
		"payouts": inApplication(score.Truth{
			Fault: "members are killed for exceeding their memory limit during bursts", Causes: because("membersLost"),
			Symptoms: withChurn("memberTimeouts", "rebalanceStorm", "crashLoop", "cause/sessionTimeout"), MayPage: true,
		}),
		"order-export": inApplication(score.Truth{
			Fault: "the consumer fails to process every message, and commits it anyway", Symptoms: withChurn(), Pages: true,
			LeavesNoTrace: true, Disguise: score.CommitsAnyway,
		}),
		"recommendations": inTraffic(mayPage(slows("one partition receives more than its consumer can process", hot, "cause/trafficGrew"))),
		"billing-runs": inApplication(score.Truth{
			Fault: "the group commits in a tight loop, which loads its coordinator", Causes: []string{"commitsEveryMessage"},
			Symptoms: withChurn(),
		}),
		"task-runner": inApplication(score.Truth{
			Fault: "the group is scaled to 12 members on 3 partitions", Causes: []string{"idleMembers"}, Symptoms: withChurn(),
		}),
		"audit-events": placedIn(score.Truth{
			Fault: "compaction is enabled, and removes events before they are consumed", Symptoms: []string{"fallingBehind", "behind"},
			Pages: true, LeavesNoTrace: true,
		}, score.Cluster, score.Application),
		"merchant-hooks": inApplication(mayPage(slows("an offset reset makes the group process old messages again",
			[]string{"offsetsRewound", "cause/offsetReset"}, withChurn()...))),
		"outbound-messages": spreadsFrom(score.WholeCluster, score.Truth{
			Fault: "broker restarts interrupt commits, and cause duplicates", Symptoms: withChurn(),
		}),
	}
}

func blind4BrokerTruths() map[string]score.Truth {
	ofBroker := func(id int32, t score.Truth) score.Truth { return spreadsFrom(score.Broker(id), t) }
	losesWrites := func(id int32, fault string) score.Truth {
		return ofBroker(id, score.Truth{Fault: fault, Causes: because("logTruncated"), Pages: true})
	}
	down := []string{"brokerDown", "brokerFlapping"}
	neverRecovers := func(id int32, fault string) score.Truth {
		return ofBroker(id, score.Truth{Fault: fault, Causes: because("logRecovery"), Symptoms: down, MayPage: true})
	}
	return map[string]score.Truth{
		"change-feed":    losesWrites(1, "a leader change drops writes that were acknowledged with acks=1"),
		"seller-history": losesWrites(3, "a leader change drops writes that only the leader had"),
		"partner-events": neverRecovers(2, "a probe keeps killing a broker in log recovery"),
		"stock-counts":   neverRecovers(1, "an operator keeps restarting a broker in log recovery"),
		"status-feed": ofBroker(2, score.Truth{
			Fault: "one slow broker holds up a producer that all partitions share", Causes: because("brokerSlow"),
			Symptoms: []string{"fallingBehind"}, Places: []string{score.Network}, MayPage: true,
		}),
		"catalog-feed": ofBroker(smallDiskBroker, score.Truth{
			Fault: "a broker crashes repeatedly on a full volume", Causes: []string{"cause/diskFull", "diskFilling"},
			Symptoms: down, MayPage: true,
		}),
		"app-logs": ofBroker(1, halts("a broker with the only replica of some partitions is stopped",
			[]string{"brokerDown", "cause/brokerShutdown"}, "partitionsOffline", "stuck")),
		"call-records": ofBroker(1, score.Truth{
			Fault: "a broker is starved of CPU", Causes: because("brokerSlow"), MayPage: true, Recurs: true,
			Symptoms: slices.Concat(down, []string{"writesSlow", "noConsumers", "stuck", "cause/coordinatorFault", timedOut}),
		}),
		"span-collector": ofBroker(2, score.Truth{
			Fault:  "a broker recovers its logs slowly after an unclean shutdown in a rolling restart, and a producer never reconnects",
			Causes: because("logRecovery"), Symptoms: []string{"brokerDown"}, Pages: true,
		}),
	}
}

func blind4ClusterTruths() map[string]score.Truth {
	ofCluster := func(t score.Truth) score.Truth { return spreadsFrom(score.WholeCluster, t) }
	down := []string{"clusterUnreachable", "brokersDown", "brokerDown", "brokerFlapping"}
	// The servers' logs show periods in which no broker was running, so no group had a coordinator.
	allCrash := slices.Concat(down, []string{"coordinatorUnavailable"})
	fillsHeaps := func(fault string) score.Truth {
		crashes := changed(halts(fault, []string{"producerIdStorm"}, allCrash...), recurs)
		return ofCluster(also(crashes, "brokersUnstable", "cause/outOfMemory", "coordinatorCannotWrite", "underMinIsr", "stuck", "aheadOfLog"))
	}
	return map[string]score.Truth{
		"card-imports": spreadsFrom(score.Topic("card-imports"), score.Truth{
			Fault: "a job's 16 producers saturate the brokers with small, uncompressed batches", Symptoms: []string{"trafficSurged"},
			LeavesNoTrace: true,
		}),
		"web-capture": ofCluster(score.Truth{
			Fault: "a producer's messages grow, and exceed the write throughput of the disks", MayPage: true, LeavesNoTrace: true,
			Symptoms: []string{"fallingBehind", "stuck", "messagesLost", "retentionRisk"},
		}),
		"survey-stream": ofCluster(halts("a topic fills every broker's disk, and the brokers crash at each restart",
			because("diskFull"), allCrash...)),
		"ledger-sync": spreadsFrom(score.Broker(3), halts("a broker that holds the only replica of an offsets partition is killed",
			[]string{"brokerDown", "cause/brokerExited"}, "coordinatorUnavailable")),
		"site-updates": ofCluster(halts("after a cold start, the controllers cannot resolve the names of their peers",
			[]string{"quorumLost"}, down...)),
		"request-history": fillsHeaps("a producer per request exhausts the brokers' heaps, and a restart does not help"),
		"usage-reports":   fillsHeaps("the state of short-lived producers accumulates until the brokers run out of memory"),
	}
}
