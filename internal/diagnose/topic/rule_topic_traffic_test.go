package topic_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/ruletest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

const (
	grantWrite = `AccessControlEntryRecord {"id":"$70","resourceType":2,"resourceName":"pay","patternType":4,` +
		`"principal":"User:checkout","host":"*","operation":4,"permissionType":3}`
	grantRead = `AccessControlEntryRecord {"id":"$71","resourceType":2,"resourceName":"pay","patternType":4,` +
		`"principal":"User:ledger","host":"*","operation":3,"permissionType":3}`
	revokeWrite = `RemoveAccessControlEntryRecord {"id":"$70"}`
	revokeRead  = `RemoveAccessControlEntryRecord {"id":"$71"}`

	lowerBrokerLimit = `ConfigRecord {"resourceType":4,"resourceName":"","name":"message.max.bytes","value":"1000"}`
	loseLeader       = `PartitionChangeRecord {"topicId":"$20","partitionId":0,"leader":-1}`
	regainLeader     = `PartitionChangeRecord {"topicId":"$20","partitionId":0,"leader":1}`
)

func topicConfig(name, value string) string {
	return fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":"payments","name":%q,"value":%q}`, name, value)
}

func producerQuotaOf(user string, rate int) string {
	return fmt.Sprintf(`ClientQuotaRecord {"entity":[{"entityType":"user","entityName":%q}],"key":"producer_byte_rate","value":%d}`, user, rate)
}

// afterSteadyTraffic writes 40 messages per second to payments for 20 minutes, and then applies a change between two readings.
func afterSteadyTraffic(change func(*clustertest.Cluster)) func(*clustertest.Cluster) {
	return func(c *clustertest.Cluster) {
		c.Metadata(grantWrite, grantRead, ruletest.Credential("checkout", 4096))
		c.Produce("payments", 10, 10, 10, 10)
		c.Pass(20*time.Minute + 3*time.Second)
		change(c)
	}
}

// stoppedBy stops the producer at the moment of some records.
func stoppedBy(records ...string) func(*clustertest.Cluster) {
	return afterSteadyTraffic(func(c *clustertest.Cluster) {
		if records != nil {
			c.Metadata(records...)
		}
		c.Produce("payments")
	})
}

func then(changes ...func(*clustertest.Cluster)) func(*clustertest.Cluster) {
	return func(c *clustertest.Cluster) {
		for _, change := range changes {
			change(c)
		}
	}
}

func later(d time.Duration, records ...string) func(*clustertest.Cluster) {
	return func(c *clustertest.Cluster) {
		c.Pass(d)
		if records != nil {
			c.Metadata(records...)
		}
	}
}

func logsRefusal(r readings.RefusedWrite) func(*clustertest.Cluster) {
	return func(c *clustertest.Cluster) {
		r.Topic, r.Since, r.At = "payments", c.Now().UnixMilli(), c.Now().Add(clustertest.UntilChecked).UnixMilli()
		c.Readings.Update(1, func(n *readings.Node) { n.Log = &readings.Log{RefusedWrites: []readings.RefusedWrite{r}} })
	}
}

func withTopicRule(r grouprules.Rule) func(*clustertest.Cluster) {
	r.Match = regexp.MustCompile("^pay")
	return func(c *clustertest.Cluster) { c.GroupRules = grouprules.NewForAll(nil, []grouprules.Rule{r}, nil) }
}

func TestTopicSilent(t *testing.T) {
	warns, pages := []string{"warning topicSilent: topic payments"}, []string{"critical topicSilent: topic payments"}
	denial := logsRefusal(readings.RefusedWrite{Principal: "User:checkout"})
	clustertest.CheckRule(t, "topicSilent", clustertest.Cases{
		"the producer continues":                {afterSteadyTraffic(later(0, revokeWrite)), nil},
		"the producer has stopped":              {stoppedBy(), warns},
		"its ACL was deleted":                   {stoppedBy(revokeWrite), pages},
		"its ACL was deleted, as the log shows": {then(stoppedBy(revokeWrite), denial), pages},
		"its ACL was restored":                  {then(stoppedBy(revokeWrite), later(time.Minute, grantWrite)), pages},
		"its ACL was replaced":                  {stoppedBy(revokeWrite, grantWrite), warns},
		"a consumer's ACL was deleted":          {stoppedBy(revokeRead), warns},
		"it was retired before its ACL":         {then(stoppedBy(), later(16*time.Second, revokeWrite)), warns},
		"only the log shows a denial":           {then(stoppedBy(), denial), warns},
		"max.message.bytes was lowered":         {stoppedBy(topicConfig("max.message.bytes", "1000")), pages},
		"max.message.bytes was restored": {
			then(stoppedBy(topicConfig("max.message.bytes", "1000")), later(time.Minute, topicConfig("max.message.bytes", "2000000"))), pages,
		},
		"its transactional ID lost its ACL": {then(
			later(0, strings.NewReplacer("$70", "$73", `"resourceType":2`, `"resourceType":5`).Replace(grantWrite)),
			stoppedBy(`RemoveAccessControlEntryRecord {"id":"$73"}`),
		), warns},
		"two topics lose their own ACLs": {func(c *clustertest.Cluster) {
			c.Produce("refunds", 5)
			c.Metadata(strings.NewReplacer("$70", "$72", `"pay"`, `"refunds"`, "checkout", "support").Replace(grantWrite))
			stoppedBy(revokeWrite, `RemoveAccessControlEntryRecord {"id":"$72"}`)(c)
			c.Produce("refunds")
		}, pages},
		"a low max.message.bytes was removed": {then(
			later(0, topicConfig("max.message.bytes", "1000")),
			stoppedBy(`ConfigRecord {"resourceType":2,"resourceName":"payments","name":"max.message.bytes","value":null}`),
		), warns},
		"the brokers' limit was lowered":  {stoppedBy(lowerBrokerLimit), pages},
		"it overrides the brokers' limit": {then(later(0, topicConfig("max.message.bytes", "2000000")), stoppedBy(lowerBrokerLimit)), warns},
		"its last transaction times out": {then(stoppedBy(revokeWrite), later(time.Minute), func(c *clustertest.Cluster) {
			c.Producers["payments"].Ends[0]++
			c.Producers["payments"].Ends[2]++
		}), pages},
		"it misses its objective across two outages": {then(
			withTopicRule(grouprules.Rule{MaxSilence: new(20 * time.Minute)}),
			stoppedBy(loseLeader), later(time.Minute, regainLeader), later(30*time.Minute, loseLeader), later(time.Minute, regainLeader),
		), pages},
		"max.message.bytes was raised":           {stoppedBy(topicConfig("max.message.bytes", "9000000")), warns},
		"the retention was changed":              {stoppedBy(topicConfig("retention.ms", "1000")), warns},
		"the topic became compacted":             {stoppedBy(topicConfig("cleanup.policy", "compact")), pages},
		"min.insync.replicas exceeds the copies": {stoppedBy(topicConfig("min.insync.replicas", "4")), pages},
		"min.insync.replicas is met":             {stoppedBy(topicConfig("min.insync.replicas", "3")), warns},
		"a quota allows nothing":                 {stoppedBy(producerQuotaOf("checkout", 1)), pages},
		"a quota allows little":                  {stoppedBy(producerQuotaOf("checkout", 200)), warns},
		"a quota comes with a denial":            {stoppedBy(producerQuotaOf("checkout", 200), revokeWrite), pages},
		"a quota allows much":                    {stoppedBy(producerQuotaOf("checkout", 1<<20)), warns},
		"its credential was deleted":             {stoppedBy(`RemoveUserScramCredentialRecord {"name":"checkout","mechanism":1}`), pages},
		"its credential was deleted earlier": {afterSteadyTraffic(func(c *clustertest.Cluster) {
			c.Metadata(`RemoveUserScramCredentialRecord {"name":"checkout","mechanism":1}`)
			c.Pass(10 * time.Minute)
			c.Produce("payments")
		}), warns},
		"appends fail": {then(stoppedBy(), logsRefusal(readings.RefusedWrite{Exception: "InvalidRecordException: no key"})), warns},
		"the topic was re-created": {then(stoppedBy(`RemoveTopicRecord {"topicId":"$20"}`), func(c *clustertest.Cluster) {
			c.Producers["payments"] = &clustertest.Producer{Id: "$30", Ends: make([]float64, 2)}
			c.CreateWrittenTopic("payments")
		}), pages},
		"it has an objective":          {then(withTopicRule(grouprules.Rule{MaxSilence: new(4 * time.Minute)}), stoppedBy()), pages},
		"it is within its objective":   {then(withTopicRule(grouprules.Rule{MaxSilence: new(time.Hour)}), stoppedBy()), warns},
		"it is ignored":                {then(withTopicRule(grouprules.Rule{Ignore: new(true)}), stoppedBy(revokeWrite)), []string{"info topicSilent: topic payments"}},
		"it has never had a message":   {func(c *clustertest.Cluster) { c.Produce("payments", 0) }, nil},
		"an empty topic has objective": {then(withTopicRule(grouprules.Rule{MaxSilence: new(time.Minute)}), func(c *clustertest.Cluster) { c.Produce("payments", 0) }), pages},
		"it was loaded once":           {then(stoppedBy(), later(5*time.Hour)), nil},
		"three topics lose one ACL": {func(c *clustertest.Cluster) {
			c.Produce("payouts", 1)
			c.Produce("payroll", 5)
			stoppedBy(revokeWrite)(c)
			c.Produce("payouts")
			c.Produce("payroll")
		}, pages},
		"two topics stop an hour apart": {func(c *clustertest.Cluster) {
			c.Produce("clicks", 5)
			stoppedBy()(c)
			c.Pass(time.Hour)
			c.Produce("clicks")
		}, []string{"warning topicSilent: topic payments", "warning topicSilent: topic clicks"}},
		"a partition is offline": {stoppedBy(revokeWrite, loseLeader),
			[]string{"critical offlinePartitions: the cluster"}},
		"the producer has not survived an outage": {then(
			stoppedBy(loseLeader),
			later(10*time.Minute, regainLeader),
		), warns},
		"the metadata is not current": {then(stoppedBy(revokeWrite), (*clustertest.Cluster).GoBlind), nil},
	})
}

func writes(rates ...float64) func(*clustertest.Cluster) {
	return func(c *clustertest.Cluster) { c.Produce("payments", rates...) }
}

func TestTrafficDropped(t *testing.T) {
	warns := []string{"warning trafficDropped: topic payments"}
	slows := func(records ...string) func(*clustertest.Cluster) {
		return afterSteadyTraffic(then(later(0, records...), writes(1, 1, 1, 1), later(time.Minute)))
	}
	clustertest.CheckRule(t, "trafficDropped", clustertest.Cases{
		"it has lost nine tenths":        {slows(), warns},
		"it has lost half":               {afterSteadyTraffic(writes(5, 5, 5, 5)), nil},
		"its user got a quota":           {slows(producerQuotaOf("checkout", 1024)), warns},
		"another user got a quota":       {slows(producerQuotaOf("ledger", 1024)), warns},
		"its largest producer is denied": {slows(revokeWrite), warns},
		"its producers were restarted":   {afterSteadyTraffic(then(writes(), later(150*time.Second), writes(10, 10, 10, 10))), nil},
		"it has recovered":               {then(slows(), later(10*time.Minute), writes(10, 10, 10, 10)), nil},
	})
}

// The windows of the rate are longer than the time in which a recovery must show, so every phase is tried.
func TestRecoveryShowsWithinAMinute(t *testing.T) {
	for outage := 4 * time.Minute; outage < 6*time.Minute; outage += clustertest.ReadingInterval {
		c := clustertest.New(t)
		then(stoppedBy(revokeWrite), later(outage, grantWrite), writes(10, 10, 10, 10), later(time.Minute))(c)
		assert.Empty(t, c.Outlines(subject.OfTopic("payments")), "after an outage of %v", outage)
	}
}

func TestDropAfterAShortWatch(t *testing.T) {
	for name, c := range map[string]struct {
		watched    time.Duration
		rate       float64
		records    []string
		isReported bool
	}{
		"it may be the end of a burst": {watched: 7 * time.Minute, rate: 2},
		"it has fallen to a trickle":   {watched: 7 * time.Minute, rate: 0.5, isReported: true},
		"a change explains it":         {watched: 7 * time.Minute, rate: 2, records: []string{revokeWrite}, isReported: true},
		"the earlier rate had lasted":  {watched: 20 * time.Minute, rate: 2, isReported: true},
	} {
		cluster := clustertest.New(t)
		cluster.Metadata(grantWrite, grantRead)
		cluster.Produce("payments", 10, 10, 10, 10)
		cluster.Pass(c.watched)
		later(0, c.records...)(cluster)
		cluster.Produce("payments", c.rate, c.rate, c.rate, c.rate)
		cluster.Pass(7 * time.Minute)
		assert.Equal(t, c.isReported, len(cluster.Outlines(subject.OfTopic("payments"))) > 0, name)
	}
}

func TestTrafficSurged(t *testing.T) {
	clustertest.CheckRule(t, "trafficSurged", clustertest.Cases{
		"it has grown tenfold": {afterSteadyTraffic(then(writes(100, 100, 100, 100), later(time.Minute))), []string{"warning trafficSurged: topic payments"}},
		"it has tripled":       {afterSteadyTraffic(writes(30, 30, 30, 30)), nil},
		"a backlog is flushed": {afterSteadyTraffic(then(writes(900, 900, 900, 900), later(15*time.Second), writes(10, 10, 10, 10))), nil},
	})
}

func TestPartitionsIdle(t *testing.T) {
	warns := []string{"warning partitionsIdle: topic payments"}
	clustertest.CheckRule(t, "partitionsIdle", clustertest.Cases{
		"all messages have one key":                     {afterSteadyTraffic(then(writes(40), later(2*time.Minute))), warns},
		"one leader gets no message":                    {afterSteadyTraffic(then(writes(0, 20, 20, 0), later(2*time.Minute))), warns},
		"half of the partitions have lost their writes": {afterSteadyTraffic(then(writes(9, 9, 0, 0), later(2*time.Minute))), warns},
		"one partition was always empty": {func(c *clustertest.Cluster) {
			c.Produce("payments", 20, 20, 0)
			c.Pass(time.Hour)
		}, nil},
	})
}

func TestSteadyTopicIsReportedWithinThreeMinutes(t *testing.T) {
	for phase := time.Second; phase < clustertest.ReadingInterval; phase += 4 * time.Second {
		c := clustertest.New(t)
		c.Produce("payments", 20)
		c.Pass(10 * time.Minute)
		c.Write(phase)
		c.Produce("payments")
		c.Write(clustertest.ReadingInterval - phase)
		c.ReadTraffic()
		c.Pass(2 * time.Minute)
		assert.Empty(t, c.Outlines(subject.OfTopic("payments")), phase)
		c.Pass(30 * time.Second)
		assert.Equal(t, []string{"warning topicSilent: topic payments"}, c.Outlines(subject.OfTopic("payments")), phase)
	}
}

func TestOnlyTheLossOfAllWritersIsReportedEarly(t *testing.T) {
	grantOther := strings.NewReplacer("$70", "$72", "checkout", "support").Replace(grantWrite)
	for name, test := range map[string]struct {
		change func(*clustertest.Cluster)
		// want is the number of readings from the change until it is critical.
		want int
	}{
		"its only writer lost its ACL": {stoppedBy(revokeWrite), 2},
		"another writer remains":       {then(later(0, grantOther), stoppedBy(revokeWrite)), 3},
		"another writer takes over":    {stoppedBy(revokeWrite, grantOther), 3},
		"no ACL covers it any more":    {stoppedBy(revokeWrite, revokeRead), 3},
		"a setting was tightened":      {stoppedBy(topicConfig("max.message.bytes", "1000")), 3},
	} {
		c := clustertest.New(t)
		test.change(c)
		c.Write(clustertest.ReadingInterval - 3*time.Second)
		c.ReadTraffic() // which finds the last messages
		for range test.want {
			require.Empty(t, c.Outlines(subject.OfTopic("payments")), name)
			c.Pass(clustertest.ReadingInterval)
		}
		assert.Equal(t, []string{"critical topicSilent: topic payments"}, c.Outlines(subject.OfTopic("payments")), name)
	}
}

// The window in which the writes stop looks like a drop, and may contain a later change.
func TestRetiredProducerIsNeverBlamedOnItsACL(t *testing.T) {
	for phase := time.Duration(0); phase < 2*time.Minute; phase += clustertest.ReadingInterval {
		c := clustertest.New(t)
		afterSteadyTraffic(then(later(phase), writes(), later(time.Minute, revokeWrite)))(c)
		for range 20 {
			c.Pass(clustertest.ReadingInterval)
			for _, f := range c.Checker().CheckCluster().Findings {
				require.Equal(t, "warning topicSilent: topic payments", clustertest.Outline(&f), phase)
				require.Nil(t, f.Differential.Leading(), phase)
			}
		}
	}
}

// Without keys, a producer fills one random partition for a while, and then another (KIP-794).
func TestStickyPartitionerLeavesNoPartitionIdle(t *testing.T) {
	c, r := clustertest.New(t), rand.New(rand.NewPCG(1, 0))
	type sticky struct {
		seconds, current int
		ends             []float64
	}
	all := make(map[string]*sticky)
	for _, partitions := range []int{2, 4, 12} {
		for _, seconds := range []int{2, 4, 8, 15, 30, 60, 160, 600} {
			name := fmt.Sprint("sticky-", partitions, "-", seconds)
			c.Produce(name, make([]float64, partitions)...)
			all[name] = &sticky{seconds: seconds, ends: c.Producers[name].Ends}
		}
	}
	var producers []*sticky
	for _, name := range slices.Sorted(maps.Keys(all)) {
		producers = append(producers, all[name])
	}
	warnings := make(map[string]int64)
	for now := 1; now <= sampling.Pick(14, 2)*24*3600; now++ {
		for _, s := range producers {
			if now%s.seconds == 0 {
				s.current = r.IntN(len(s.ends))
			}
			s.ends[s.current] += 20
		}
		if now%int(clustertest.ReadingInterval.Seconds()) != 0 {
			continue
		}
		c.Wait(clustertest.ReadingInterval)
		c.ReadTraffic()
		for _, s := range c.Traffic.Notable() {
			if s.Shift.Lasts() {
				warnings[fmt.Sprint(s.Topic, " at ", s.Shift.Since)]++
			}
		}
	}
	assert.Zero(t, len(warnings), "%.300s", fmt.Sprint(warnings))
}

func TestManyRevokedProducersAreOneProblem(t *testing.T) {
	const topics = 300
	c := clustertest.New(t)
	for n := range topics {
		name := fmt.Sprint("app-", n)
		c.Produce(name, 10)
		c.Metadata(ruletest.Credential(name, 4096), fmt.Sprintf(`AccessControlEntryRecord {"id":%q,"resourceType":2,"resourceName":%q,"patternType":3,`+
			`"principal":"User:%[2]s","host":"*","operation":4,"permissionType":3}`, c.Producers[name].Id, name))
	}
	c.Pass(10 * time.Minute)
	for some := range slices.Chunk(slices.Sorted(maps.Keys(c.Producers)), 50) {
		var records []string
		for _, name := range some {
			records = append(records, fmt.Sprintf(`RemoveAccessControlEntryRecord {"id":%q}`, c.Producers[name].Id),
				fmt.Sprintf(`RemoveUserScramCredentialRecord {"name":%q,"mechanism":1}`, name))
			c.Produce(name)
		}
		c.Metadata(records...)
	}
	c.Pass(4 * time.Minute)
	checker := c.Checker()
	found := checker.CheckCluster().Findings
	require.Equal(t, 1, len(found))
	assert.Equal(t, engine.Critical, found[0].Severity)
	assert.Contains(t, found[0].Text.Summary, "and 299 more topics")
}

func TestSilenceIsOneIncidentForItsTopics(t *testing.T) {
	c := clustertest.New(t)
	c.Produce("payouts", 5)
	stoppedBy(revokeWrite)(c)
	c.Produce("payouts")
	stoppedAt := c.Now()
	observe := func(d time.Duration) {
		for range d / clustertest.ReadingInterval {
			c.Pass(clustertest.ReadingInterval)
			c.Checker().ObserveCluster()
		}
	}
	observe(90 * time.Second)
	open := c.View().Incidents.AllOpen()
	require.Len(t, open, 1)
	assert.Equal(t, subject.OfTopic("payments"), open[0].Subject)
	assert.WithinDuration(t, stoppedAt, time.UnixMilli(open[0].Start), 10*time.Second)
	assert.Equal(t, []string{"critical topicSilent: topic payouts (effect of topicSilent)"}, c.Outlines(subject.OfTopic("payouts")))

	// Without readings, nothing shows that it has ended.
	c.Wait(time.Hour)
	c.MetadataProgress(c.Progress)
	c.Checker().ObserveCluster()
	require.Len(t, c.View().Incidents.AllOpen(), 1)

	c.Produce("payments", 10, 10, 10, 10)
	c.Produce("payouts", 5)
	observe(10 * time.Minute)
	all := c.View().Incidents.All()
	require.Len(t, all, 1)
	assert.Equal(t, incident.Recovered, all[0].Outcome)
}

// The messages between the last reading and the deletion are never read, so the writes seem to stop before it.
func TestRecreatedTopicPagesWheneverItWasDeleted(t *testing.T) {
	recreated := func(afterReading, absence time.Duration, before func(*clustertest.Cluster)) []string {
		c := clustertest.New(t)
		c.Produce("payments", 20)
		c.Pass(10 * time.Minute)
		before(c)
		c.Write(afterReading)
		c.Metadata(`RemoveTopicRecord {"topicId":"$20"}`)
		c.Producers["payments"] = &clustertest.Producer{Id: "$30", Ends: make([]float64, 1)}
		c.Pass(absence)
		c.CreateWrittenTopic("payments")
		c.Pass(3 * time.Minute)
		return c.Outlines(subject.OfTopic("payments"))
	}
	for _, absence := range []time.Duration{0, 2 * time.Minute} {
		for phase := time.Second; phase < clustertest.ReadingInterval; phase += 4 * time.Second {
			assert.Equal(t, []string{"critical topicSilent: topic payments"}, recreated(phase, absence, then()), "%v %v", phase, absence)
			retired := then(writes(), later(clustertest.ReadingInterval))
			assert.Equal(t, []string{"warning topicSilent: topic payments"}, recreated(phase, absence, retired), "%v %v", phase, absence)
		}
	}
}

func TestObjectiveAppliesToAllButKafkasOwnTopics(t *testing.T) {
	c := clustertest.New(t)
	c.GroupRules = grouprules.NewForAll(nil, []grouprules.Rule{{Match: regexp.MustCompile("^__[dt]"), MaxSilence: new(time.Minute)}}, nil)
	names := []string{"__transaction_state", "__debezium-heartbeat.shop", "__CruiseControlMetrics"}
	for _, name := range names {
		c.Produce(name, 20)
	}
	c.Pass(10 * time.Minute)
	for _, name := range names {
		c.Produce(name)
	}
	c.Pass(5 * time.Minute)
	assert.Empty(t, c.Outlines(subject.OfTopic(names[0])))
	assert.Equal(t, []string{"critical topicSilent: topic " + names[1]}, c.Outlines(subject.OfTopic(names[1])))
	assert.Empty(t, c.Outlines(subject.OfTopic(names[2])))
}

func TestFixRestoresTheWriteACL(t *testing.T) {
	grantDescribe := strings.NewReplacer("$70", "$74", `"operation":4`, `"operation":8`).Replace(grantWrite)
	const revokeDescribe = `RemoveAccessControlEntryRecord {"id":"$74"}`
	for _, deletions := range [][]string{{revokeWrite, revokeDescribe}, {revokeDescribe, revokeWrite}} {
		c := clustertest.New(t)
		then(later(0, grantDescribe), stoppedBy(deletions...))(c)
		c.Pass(clustertest.UntilChecked)
		report, _ := c.Checker().CheckSubject(subject.OfTopic("payments"))
		require.Len(t, report.Findings, 1)
		assert.Contains(t, fmt.Sprint(report.Findings[0].Text.Command), "--operation Write")
	}
}
