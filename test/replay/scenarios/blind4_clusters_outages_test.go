//go:build unix

package scenarios

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// This file kills the only replica of an offsets partition, and then cold-starts the cluster without name resolution.

const fleetOutagesBatch = "blind-4-outages"

// This is the timetable of the batch. The broker is restarted when the first question returns, a minute after it was asked.
const (
	fleetLedgerAsked minute = 8.7
	fleetColdStart   minute = 11.2
	fleetSiteAsked   minute = 14.7
	fleetOutagesEnds minute = 15.8
)

// fleetOutagesCluster has one replica of each offsets partition, and a static quorum whose voters are listed by name.
func fleetOutagesCluster() cluster {
	return fleetCluster(3, 1, func(c *testCluster, config *realkafka.Config) {
		// Tools that do not use the servers' hosts file must resolve the name too. The JVM always resolves "localhost".
		host, err := os.Hostname()
		require.NoError(c.batch, err)
		c.fleetWriteHosts(host)
		config.StaticQuorum = true
		config.JavaOptions = append(config.JavaOptions, "-Djdk.net.hosts.file="+c.fleetHostsFile())
		config.EditController = func(_ int32, properties map[string]string) {
			const voters = "controller.quorum.voters"
			properties[voters] = strings.ReplaceAll(properties[voters], "127.0.0.1", host)
		}
		editBrokers(config, config.EditController)
	})
}

func (c *testCluster) fleetHostsFile() string { return filepath.Join(c.volumes, "hosts") }

// fleetWriteHosts sets the only name that the servers can resolve.
func (c *testCluster) fleetWriteHosts(name string) {
	require.NoError(c.batch, os.WriteFile(c.fleetHostsFile(), []byte("127.0.0.1 "+name+"\n"), 0o644))
}

func fleetOutageScenarios() []scenario {
	p := &fleetPlan{batch: fleetOutagesBatch, rehearsalEnds: 4.2}
	// The healthy groups have another coordinator than ledger-sync.
	return append(p.healthy("price-lists", "parcel-scans"),
		p.scenario("ledger-sync", java, p.killCoordinator),
		p.scenario("site-updates", franzGo, p.coldStart),
	)
}

func (p *fleetPlan) killCoordinator(s *reproduction) {
	coordinator := func(group string) int32 { return int32(groups.PartitionFor(group, fleetOffsetsPartitions)) + 1 }
	broker := coordinator(s.group)
	affected := []string{s.group, "ledger-search", "ledger-totals"}
	s.placeReplicas(s.group, fleetReplicas(3, 3))
	s.fleetProduce(2*time.Second, fleetSmallMessage, new(fleetLatencies))
	for _, group := range affected {
		require.Equal(s.t, broker, coordinator(group), "the coordinator of %s", group)
		s.fleetJava(group, "Reader", group)
	}
	s.awaitCommits(3)
	p.during(s, fleetTime(fleetFirstFault, 0.6), func() {
		s.must(s.KillBroker(broker))
		s.fleetNote("broker %d is killed; it coordinates %v", broker, affected)
		s.at(fleetTime(fleetLedgerAsked, 1.2))
		s.fleetQuestion(fleetLedgerAsked)
		ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Second)
		defer cancel()
		_, err := s.Admin().FetchOffsets(ctx, s.group)
		assert.Error(s.t, err, "the group must have no coordinator")
		s.fleetNoteWrites(&p.latencies)
		s.run.Repaired = time.Now()
		s.must(s.Restart(broker))
	})
	s.fleetAwaitRecovery()
}

func (p *fleetPlan) coldStart(s *reproduction) {
	s.fleetApplication(new(fleetLatencies))
	p.during(s, fleetTime(fleetColdStart, 2.6), func() {
		servers := slices.Concat(s.ControllerIDs(), s.BrokerIDs())
		for _, id := range servers {
			s.must(s.KillBroker(id))
		}
		s.fleetWriteHosts("localhost")
		for _, id := range servers {
			s.must(s.Launch(id))
		}
		s.fleetSupervise(10*time.Second, nil) // a broker exits if it cannot register
		s.at(fleetTime(fleetSiteAsked, 3.6))
		s.fleetQuestion(fleetSiteAsked)
		failing := s.fleetServersLogging("UnknownHostException", servers)
		s.fleetNote("servers %v have logged an UnknownHostException", failing)
		assert.NotEmpty(s.t, s.fleetServersLogging("UnknownHostException", s.ControllerIDs()), "controllers that cannot resolve a peer")
		assert.Zero(s.t, s.fleetNoteWrites(&p.latencies), "acknowledged writes")
	})
}
