package topic_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/topic"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

var (
	fortnightSeed   = flag.Uint64("fortnight-seed", 1, "the seed of TestTopicFortnight")
	fortnightTopics = flag.Int("fortnight-topics", 0, "the healthy topics of each class in TestTopicFortnight")
)

const (
	learningHours  = 7 * 24
	fortnightHours = 14 * 24
	// silenceHours is the length of an injected silence. It covers a weekend and the next working day.
	silenceHours = 4 * 24
)

// simulatedTopic is a topic of TestTopicFortnight. silentFrom is the start of its injected silence, or 0.
type simulatedTopic struct {
	name, class string
	shape       shape
	random      *rand.Rand
	producer    *clustertest.Producer
	silentFrom  float64
	// missedFrom is when the silence first suppressed a message, and reportedAt when it was reported.
	missedFrom, reportedAt float64
	warnedAt               float64
}

// fortnightResult counts one class of topics.
type fortnightResult struct {
	whileLearning, falseWarnings, silences int
	delays                                 []float64 // of the reported silences, in hours
}

// TestTopicFortnight watches topics for a week and then a fortnight, while operators change their ACLs and settings harmlessly.
// It expects no page, and in the fortnight at most one warning per 100 healthy topics and a report of nine in
// ten injected silences.
func TestTopicFortnight(t *testing.T) {
	perClass := max(*fortnightTopics, sampling.Pick(20, 2))
	c, r := clustertest.New(t), rand.New(rand.NewPCG(*fortnightSeed, 0))
	monday := time.Date(2023, time.November, 20, 0, 0, 0, 0, time.UTC)
	began := between(r, 0, 7*24)
	c.Pass(monday.Sub(c.Now()) + time.Duration(began*float64(time.Hour)))

	all, results := make(map[string]*simulatedTopic), make(map[string]*fortnightResult)
	var names []string
	for _, class := range slices.Sorted(maps.Keys(healthyShapes)) {
		results[class] = new(fortnightResult)
		for n := range perClass + perClass/2 {
			topic := &simulatedTopic{name: fmt.Sprint(class, "-", n), class: class, random: rand.New(rand.NewPCG(r.Uint64(), 0))}
			topic.shape = withOperations(topic.random, healthyShapes[class](topic.random))
			if n >= perClass && class == "retired" {
				break
			} else if n >= perClass {
				topic.silentFrom = began + learningHours + between(r, 0, fortnightHours-silenceHours)
			}
			c.Produce(topic.name, 0)
			topic.producer = c.Producers[topic.name]
			topic.producer.Ends[0] = 1e6
			all[topic.name], names = topic, append(names, topic.name)
		}
	}

	var healthCache health.Cache
	for step := 0; ; step++ {
		at := c.Now().Sub(monday).Hours()
		if at >= began+learningHours+fortnightHours {
			break
		}
		for _, topic := range all {
			topic.producer.Ends[0] += topic.write(at)
		}
		c.Wait(clustertest.ReadingInterval)
		c.ReadTraffic()
		if step%500 == 0 {
			changeHarmlessly(c, r, names[r.IntN(len(names))])
		}
		if step%4 != 0 || len(c.Traffic.Notable()) == 0 {
			continue
		}
		c.MetadataProgress(c.Progress)
		for name, p := range newChecker(c, &healthCache).AllTrafficProblems() {
			topic, result := all[name], results[all[name].class]
			assert.Equal(t, engine.Warning, p.Severity, "%s pages at hour %.1f", name, at)
			isNew := topic.warnedAt == 0 || at-topic.warnedAt > 0.5
			topic.warnedAt = at
			switch {
			case topic.silentFrom != 0:
				if topic.missedFrom != 0 && topic.reportedAt == 0 && at < topic.silentFrom+silenceHours {
					topic.reportedAt = at
				}
			case isNew:
				t.Logf("%s for %s after %.1f h, on day %.1f: silent for %d s, longest pause %d s, shift %v",
					p.Kind, name, at-began, at/24, p.Silence()/second, p.LongestPause/second, p.Shift.Kind)
				if at < began+learningHours {
					result.whileLearning++
				} else {
					result.falseWarnings++
				}
			}
		}
	}

	for _, topic := range all {
		if result := results[topic.class]; topic.reportedAt != 0 {
			result.silences, result.delays = result.silences+1, append(result.delays, topic.reportedAt-topic.missedFrom)
		} else if topic.missedFrom != 0 {
			result.silences++
		}
	}
	var total fortnightResult
	for _, class := range slices.Sorted(maps.Keys(results)) {
		result := results[class]
		t.Logf("%-8s %s", class, result)
		total.whileLearning += result.whileLearning
		total.falseWarnings += result.falseWarnings
		total.silences += result.silences
		total.delays = append(total.delays, result.delays...)
	}
	healthy := perClass * len(results)
	t.Logf("%d healthy topics: %s", healthy, &total)
	assert.LessOrEqual(t, total.falseWarnings, healthy/100)
	assert.GreaterOrEqual(t, 10*len(total.delays), 9*total.silences)
}

// write returns the messages in the next interval.
func (topic *simulatedTopic) write(at float64) float64 {
	messages := arrivals(topic.random, topic.shape(at), clustertest.ReadingInterval)
	if topic.silentFrom == 0 || at < topic.silentFrom || at >= topic.silentFrom+silenceHours {
		return messages
	}
	if messages > 0 && topic.missedFrom == 0 {
		topic.missedFrom = at
	}
	return 0
}

// changeHarmlessly makes a change that operators make every day, and that stops no producer.
func changeHarmlessly(c *clustertest.Cluster, r *rand.Rand, topic string) {
	acl := func(id int, principal string, operation int) string {
		return fmt.Sprintf(`AccessControlEntryRecord {"id":"$%d","resourceType":2,"resourceName":"*","patternType":3,"principal":%q,`+
			`"host":"*","operation":%d,"permissionType":3}`, id, principal, operation)
	}
	setting := func(name string, value int) string {
		return fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":%q,"value":"%d"}`, topic, name, value)
	}
	const write, read = 4, 3
	if !c.HasACLs {
		c.Metadata(acl(1, "User:producers", write), acl(2, "User:consumers", read))
		c.HasACLs = true
	}
	switch r.IntN(4) {
	case 0:
		c.Metadata(`RemoveAccessControlEntryRecord {"id":"$1"}`, acl(1, "User:producers", write))
	case 1:
		c.Metadata(`RemoveAccessControlEntryRecord {"id":"$2"}`)
		c.Metadata(acl(2, "User:consumers", read))
	case 2:
		c.Metadata(setting("retention.ms", r.IntN(1e9)))
	default:
		c.Metadata(producerQuotaOf("producers", 1<<20+r.IntN(1<<24)))
	}
}

func (r *fortnightResult) String() string {
	text := fmt.Sprintf("%d warnings in the first week, %d in the fortnight, %d of %d silences reported",
		r.whileLearning, r.falseWarnings, len(r.delays), r.silences)
	if len(r.delays) == 0 {
		return text
	}
	slices.Sort(r.delays)
	return text + fmt.Sprintf(", after a median of %.0f min", 60*r.delays[len(r.delays)/2])
}

// newChecker returns a checker for the topics of a cluster whose brokers and controllers are healthy.
func newChecker(c *clustertest.Cluster, cache *health.Cache) *topic.Checker {
	v := c.View()
	shared := engine.NewShared(v, c.Now(), nil)
	shared.SkipsCauses = true
	return topic.NewChecker(&shared, topic.Cluster{Health: cache.Of(v.Image, v.BrokerConfigs), HasLostQuorumOrBrokers: func() bool { return false }})
}
