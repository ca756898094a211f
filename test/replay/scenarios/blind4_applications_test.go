//go:build unix

package scenarios

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const applicationsBatch = "blind-4-applications"

// faultWave is a set of faults that begin waveStagger apart, share one question, and are repaired answerTime after it.
type faultWave struct{ begins, asked minute }

// This is the timetable of the batch. In the first three waves, the last fault begins 5 minutes before the question. The faults
// of the other waves are operator changes or concern a broker, and their symptoms appear at least 3 minutes before the question.
var (
	firstWave   = faultWave{5.7, 11.7}
	secondWave  = faultWave{12.9, 18.9}
	thirdWave   = faultWave{20.1, 26.1}
	fourthWave  = faultWave{27.4, 31.2}
	fifthWave   = faultWave{32.4, 36.2}
	restartWave = faultWave{37.4, 40.6}

	faultWaves = []faultWave{firstWave, secondWave, thirdWave, fourthWave, fifthWave, restartWave}
)

const (
	waveStagger minute = 0.5
	// waveWarmUp is the time from the start of a workload to its fault. The workloads of the first wave start with the batch.
	waveWarmUp minute = 6.5
	// waveControlAsked is the time of the question that precedes every fault.
	waveControlAsked minute = 4
	wavesEnd         minute = 41.8
)

// In a rehearsal, all waves but the last overlap.
const (
	rehearsedWavesBegin  minute = 0.9
	rehearsedWaveNotice  minute = 1.3
	rehearsedWaveRestart minute = 4
	rehearsedWavesEnd    minute = 6
)

// waveOffsetsPartitions spreads the groups over all brokers, with fewer replicas to fetch than Kafka's default of 50.
const waveOffsetsPartitions = 12

func blind4ApplicationBatches() map[string]batch {
	c := witnessedCluster(everyBroker, func(_ *testCluster, config *realkafka.Config) { config.Controllers = 1 })
	c.properties["offsets.topic.num.partitions"] = fmt.Sprint(waveOffsetsPartitions)
	c.properties["auto.leader.rebalance.enable"] = "true"
	c.properties["group.initial.rebalance.delay.ms"] = "3000"
	c.properties["group.consumer.session.timeout.ms"] = "45000"
	c.properties["group.consumer.heartbeat.interval.ms"] = "5000"
	c.preload = (*reproduction).installBackOffice
	c.prepare = func(s *reproduction) {
		policy := "compact"
		s.createTopic(kafka.OffsetsTopic, waveOffsetsPartitions, 3, map[string]*string{"cleanup.policy": &policy})
	}
	ends := wavesEnd
	if isWaveRehearsal() {
		ends = rehearsedWavesEnd
	}
	return map[string]batch{applicationsBatch: blind4Batch(c, ends)}
}

func blind4Applications() (all []scenario) {
	add := func(wave faultWave, slot int, name, client string, play func(*waveRun)) {
		all = append(all, scenario{name: name, batch: applicationsBatch, client: client, play: inWave(wave, slot, client, play)})
	}
	// The last fault of each of the first three waves needs no restart, so its symptom appears immediately.
	add(firstWave, 0, "event-ingest", librdkafka, reuseInstanceID)
	add(firstWave, 1, "bulk-import", kafkaJS, crashAfterJoining)
	add(firstWave, 2, "reconciler", franzGo, slowDownstreamService)

	add(secondWave, 0, "price-ticks", springKafka, failStaticInitializer)
	add(secondWave, 1, "profile-events", java, keyByCountry)
	add(secondWave, 2, "visit-recorder", franzGo, sendExpensiveVisit)

	add(thirdWave, 0, "payouts", java, burstPastMemoryLimit)
	add(thirdWave, 1, "order-export", java, commitFailedExports)
	add(thirdWave, 2, "recommendations", franzGo, overloadOnePartition)

	add(fourthWave, 0, "billing-runs", java, commitInTightLoop)
	add(fourthWave, 1, "task-runner", java, scalePastPartitions)

	add(fifthWave, 0, "audit-events", franzGo, compactUnreadEvents)
	add(fifthWave, 1, "merchant-hooks", franzGo, rewindWebhooks)

	add(restartWave, 0, "outbound-messages", springKafka, rollUnderListener)

	return append(all,
		scenario{name: "tax-reports", batch: applicationsBatch, client: franzGo, play: asReport(franzGo, runTaxReports)},
		scenario{name: "parcel-tracking", batch: applicationsBatch, client: java, play: asReport(java, runParcelTracking)})
}

func runTaxReports(report report) {
	r := newWaveRun(report, thirdWave, 0)
	r.produceCustomers(3, 5*time.Second)
	r.startMember(1, r.insert)
	if !*rehearse {
		r.at(waveControlAsked)
	}
	r.question(waveLabel(waveControlAsked))
	r.askAt(r.asked)
}

func runParcelTracking(report report) {
	r := newWaveRun(report, fifthWave, 0)
	r.produceCustomers(3, 5*time.Second)
	r.runWorkers(1, 1)
	r.askAt(r.asked)
}
