//go:build unix

package scenarios

import (
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

const brokerBatch = "blind-4-brokers"

// This is the timetable of the blind-4-brokers batch. A fault begins later if the previous fault has not been repaired yet.
const (
	calmQuestion        minute = 4
	changeFeedTurn      minute = 5.7
	statusFeedTurn      minute = 9.9
	appLogsStarts              = appLogsTurn - 5.6
	catalogFeedTurn     minute = 14.2
	sellerHistoryStarts minute = 18.8
	appLogsTurn         minute = 19.2
	partnerEventsTurn   minute = 23.9
	sellerHistoryTurn   minute = 28.6
	callRecordsTurn     minute = 32.8
	spanCollectorTurn   minute = 37.4
	stockLevelsTurn     minute = 42.5
	brokerBatchSettled  minute = 47.1
	brokerBatchEnds     minute = 47.6

	// brokerFaultNotice is the time from the start of a fault to its question.
	brokerFaultNotice minute = 3
	// brokerRehearsalScale shrinks the timetable of a rehearsal, whose faults then queue for their turns.
	brokerRehearsalScale = 0.03
)

// spreadReplicas are the replicas of three partitions, with one leader on each broker.
var spreadReplicas = [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}}

// brokerStage is the state that the scenarios of the batch share.
type brokerStage struct {
	// turn holds a value while a scenario has the cluster to itself.
	turn chan struct{}
	// unplayed counts the faults that have not been repaired yet.
	unplayed sync.WaitGroup
	gateways map[int32]*brokerGateway
}

// brokerStages maps a *testCluster to its *brokerStage.
var brokerStages sync.Map

func blind4BrokerBatches() map[string]batch {
	c := witnessedCluster(everyBroker, func(c *testCluster, config *realkafka.Config) {
		config.Controllers = 1
		config.Properties["num.recovery.threads.per.data.dir"] = "1"
		stage := &brokerStage{turn: make(chan struct{}, 1), gateways: withBrokerGateways(c, config)}
		brokerStages.Store(c, stage)
		c.mountBlockDevice(1)
		c.mountBlockDevice(2)
		c.resizeDisk(smallDiskBroker, smallDiskSize)
	})
	c.properties["offsets.topic.num.partitions"] = fmt.Sprint(len(spreadReplicas))
	c.prepare = func(s *reproduction) {
		s.placeReplicas(kafka.OffsetsTopic, spreadReplicas, "cleanup.policy", "compact")
		s.javaPublisher() // building the programs later would delay the timetable
		s.saramaPublisher()
	}
	// The flags have not been parsed yet, so this is the end of a rehearsal. Each scenario waits for the real end in awaitBatchEnd.
	return map[string]batch{brokerBatch: blind4Batch(c, brokerBatchEnds*brokerRehearsalScale)}
}

func blind4Brokers() []scenario {
	faulty := func(name, client string, broker int32, turn minute, play func(*brokerTrial)) scenario {
		return scenario{name: name, batch: brokerBatch, client: client, play: func(s *reproduction) {
			b := newBrokerTrial(s)
			b.broker = broker
			b.due = turn
			b.stage.unplayed.Add(1)
			defer b.awaitBatchEnd() // even after a failure, because a stopped workload would look like another fault
			defer b.stage.unplayed.Done()
			play(b)
		}}
	}
	healthy := func(name string, ask func(*brokerTrial)) scenario {
		return scenario{name: name, batch: brokerBatch, client: franzGo, play: func(s *reproduction) {
			b := newBrokerTrial(s)
			defer b.awaitBatchEnd()
			b.runSteadyWorkload()
			ask(b)
		}}
	}
	return []scenario{
		faulty("change-feed", java, 1, changeFeedTurn, playChangeFeed),
		faulty("status-feed", java, 2, statusFeedTurn, playStatusFeed),
		faulty("catalog-feed", franzGo, smallDiskBroker, catalogFeedTurn, playCatalogFeed),
		faulty("app-logs", java, 1, appLogsTurn, playAppLogs),
		faulty("partner-events", franzGo, 2, partnerEventsTurn, playPartnerEvents),
		faulty("seller-history", sarama, 3, sellerHistoryTurn, playSellerHistory),
		faulty("call-records", franzGo, 1, callRecordsTurn, playCallRecords),
		faulty("span-collector", franzGo, 2, spanCollectorTurn, playSpanCollector),
		faulty("stock-counts", franzGo, 1, stockLevelsTurn, playStockLevels),
		healthy("invoice-drafts", func(b *brokerTrial) {
			if !*rehearse {
				b.at(calmQuestion)
				b.stage.turn <- struct{}{}
				defer func() { <-b.stage.turn }()
			}
			b.question("m4")
			b.askAt(0)
		}),
		healthy("locker-pickups", func(b *brokerTrial) { b.askAt(scaledForRehearsal(brokerBatchSettled)) }),
	}
}

func scaledForRehearsal(m minute) minute {
	if *rehearse {
		return m * brokerRehearsalScale
	}
	return m
}

// brokerTrial is a scenario of the blind-4-brokers batch. Its topic has the name of its group.
type brokerTrial struct {
	*reproduction
	stage *brokerStage
	// broker is the ID of the broker that the fault concerns.
	broker int32
	// due is the earliest time of the scenario's turn.
	due minute
}

func newBrokerTrial(s *reproduction) *brokerTrial {
	stage, _ := brokerStages.Load(s.testCluster)
	return &brokerTrial{reproduction: s, stage: stage.(*brokerStage)}
}

func (b *brokerTrial) awaitBatchEnd() {
	b.at(scaledForRehearsal(brokerBatchEnds))
	b.stage.unplayed.Wait()
}

// takeTurn calls fault when it is due and no other fault is in progress. fault must remove its limits before it returns or fails.
// takeTurn then restores the cluster, calls each followUp, and waits until the group has caught up.
func (b *brokerTrial) takeTurn(fault func(), followUps ...func()) {
	b.at(scaledForRehearsal(b.due))
	b.stage.turn <- struct{}{}
	defer func() { <-b.stage.turn }()
	defer func() {
		b.restoreBroker(b.broker)
		for _, followUp := range followUps {
			followUp()
		}
		b.awaitRecovery(b.group)
		b.note("recovered")
	}()
	fault()
}

// beginFault marks the start of the fault.
func (b *brokerTrial) beginFault() {
	b.begin()
	b.note("the fault begins on broker %d", b.broker)
}

// askAndHold asks the question when it is due. The caller must then repair the fault.
func (b *brokerTrial) askAndHold() {
	notice := time.Duration(float64(brokerFaultNotice) * float64(time.Minute))
	if *rehearse {
		notice = 15 * time.Second
	}
	time.Sleep(time.Until(b.run.Began.Add(notice)))
	label := fmt.Sprint("m", int(b.due+brokerFaultNotice))
	b.note("question %s", label)
	b.question(label)
	b.run.Repaired = time.Now()
	b.note("the repair begins")
}

// note logs a fact with its time.
func (b *brokerTrial) note(format string, args ...any) {
	b.t.Helper()
	now := time.Now().UTC().Format(time.TimeOnly)
	b.t.Logf("%s at %s (minute %.2f): %s", b.group, now, time.Since(b.origin).Minutes(), fmt.Sprintf(format, args...))
}

// restoreBroker starts a broker unless it is running, and waits until all replicas are in sync and the preferred replicas lead.
func (b *brokerTrial) restoreBroker(id int32) {
	await.Until(b.t, "the cluster is balanced", func() error {
		if b.hasBrokerExited(id) {
			if err := b.Launch(id); err != nil {
				return err
			}
		}
		time.Sleep(time.Second)
		topics, err := b.Admin().ListTopicsWithInternal(b.t.Context())
		if err != nil {
			return err
		}
		var misplaced kadm.TopicsSet
		for _, topic := range topics {
			for _, p := range topic.Partitions {
				if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
					return fmt.Errorf("%s-%d has the ISR %v", p.Topic, p.Partition, p.ISR)
				}
				if p.Leader != p.Replicas[0] {
					misplaced.Add(p.Topic, p.Partition)
				}
			}
		}
		if len(misplaced) == 0 {
			return nil
		}
		_, err = b.Admin().ElectLeaders(b.t.Context(), kadm.ElectPreferredReplica, misplaced)
		return fmt.Errorf("the election for %v returned %v", misplaced, err)
	})
}

func (b *brokerTrial) hasBrokerExited(id int32) bool {
	select {
	case <-b.Exited(id):
		return true
	default:
		return false
	}
}
