package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/replay/history"
	"slices"
	"strings"
	"testing"
	"time"
)

// onsetAgo is how long ago the problem of a test case began.
const onsetAgo = 10 * minute

// changeLog holds the metadata records that were written a day before a problem, and when it began.
type changeLog struct{ before, onset []string }

// play returns a healthy group of four members in a cluster with that history. Broker 1 is the coordinator and leads orders 0-3,
// and broker 2 leads orders 4-7. Member a owns partitions 0 and 4, b owns 1 and 5, and so on.
func (h changeLog) play(t testing.TB) *diagnosis {
	c := newCluster(t)
	c.Metadata(registration(1, "kafka-2"))
	for number := 2; number < 8; number++ {
		c.Metadata(fmt.Sprintf(`PartitionRecord {"topicId":"$1","partitionId":%d,"replicas":[%[2]d],"isr":[%[2]d],"leader":%[2]d}`, number, 1+number/4))
	}
	for _, period := range []struct {
		records []string
		lasts   int64
	}{{nil, 30 * 24 * hour}, {h.before, 24 * hour}, {h.onset, onsetAgo}} {
		for _, record := range period.records {
			c.Metadata(record)
		}
		c.Wait(time.Duration(period.lasts) * time.Millisecond)
	}

	d := healthy(c)
	d.SkipsCauses, d.Members = false, nil
	d.baseline.Activity.Members, d.baseline.Activity.Size = 4, 4
	for i, id := range []string{"a", "b", "c", "d"} {
		d.Members = append(d.Members, &groups.Member{
			ID: id, ClientID: id, ClientHost: fmt.Sprint("/10.0.0.", i+1), SessionTimeoutMs: 45_000, SubscribedTopics: []string{"orders"},
			Assigned: orders(int32(i), int32(i+4)), Classic: &groups.ClassicMember{},
		})
	}
	for number := int32(2); number < 8; number++ {
		offset, progress := d.offsets[0], d.lag.Partitions[0]
		offset.Partition, progress.Number = number, number
		d.offsets, d.lag.Partitions = append(d.offsets, offset), append(d.lag.Partitions, progress)
	}

	// The cluster's clock has another origin than the fixture's.
	s, shift := d.surroundings, now-c.Now().UnixMilli()
	var entries []*history.Entry
	for _, e := range d.History() {
		shifted := *e
		shifted.Time += shift
		entries = append(entries, &shifted)
	}
	d.SetHistory(slices.Values(entries), 0)
	s.written = func(_ lag.Partition, from, until int64) (int64, bool) { return 10 * (until - from) / second, true }
	s.lagHistory = func(string) []lag.Sample { return nil }
	return d
}

// halt stalls partitions since the onset.
func (d *diagnosis) halt(partitions ...int) {
	for _, number := range partitions {
		d.stall(number, 6000, onsetAgo)
	}
}

func (d *diagnosis) haltAll() { d.halt(0, 1, 2, 3, 4, 5, 6, 7) }

// slowDown makes partitions fall behind since the onset. Producers wrote 10 messages per second to each until then.
func (d *diagnosis) slowDown(consumed, produced float64, partitions ...int) {
	for _, number := range partitions {
		p := &d.lag.Partitions[number]
		p.State, p.ReadRate, p.WriteRate = lag.FallingBehind, consumed, produced
		p.Messages = int64((produced - consumed) * onsetAgo / second)
		p.AgeAtCommit = int64(float64(p.Messages) / produced * second)
		p.Age = lag.Age{Least: p.AgeAtCommit, Likely: p.AgeAtCommit, Most: p.AgeAtCommit}
	}
}

// addNeighbor adds a group that has the same progress as d has at the time of the call.
func (d *diagnosis) addNeighbor(id string) {
	other, n := *d.lag, d.surroundings.neighbors()
	other.ID, other.Partitions = id, slices.Clone(other.Partitions)
	n.add(&other, &groups.Group{ID: id}, d.Coordinator, d.Topics, nil)
}

// addReaderAhead adds a group that has read past the committed offsets, which shows that the leaders serve them.
func (d *diagnosis) addReaderAhead() {
	for i := range d.lag.Partitions {
		d.lag.Partitions[i].Committed = 900
	}
	d.addNeighbor("h")
	for i := range d.lag.Partitions {
		d.lag.Partitions[i].Committed = 50
	}
}

// These are Kafka's codes for ACL permissions and resource types.
const (
	denyRead, allowRead          = 2, 3
	topicResource, groupResource = 2, 3
)

func acl(id, permission, resource int, name, user string) string {
	return fmt.Sprintf(`AccessControlEntryRecord {"id":"$%d","resourceType":%d,"resourceName":%q,"patternType":3,"principal":%q,`+
		`"host":"*","operation":3,"permissionType":%d}`, id, resource, name, "User:"+user, permission)
}

// withOperation replaces the READ of an ACL record.
func withOperation(operation int8, record string) string {
	return strings.Replace(record, `"operation":3`, fmt.Sprint(`"operation":`, operation), 1)
}

func deleteACL(id int) string { return fmt.Sprintf(`RemoveAccessControlEntryRecord {"id":"$%d"}`, id) }

func byteRate(entityType, name string, rate int) string {
	return fmt.Sprintf(`ClientQuotaRecord {"entity":[{"entityType":%q,"entityName":%q}],"key":"consumer_byte_rate","value":%d}`, entityType, name, rate)
}

// registration registers broker 2.
func registration(incarnation int, host string) string {
	return fmt.Sprintf(`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":%d,"incarnationId":"$%[1]d","fenced":false,`+
		`"endPoints":[{"name":"CLIENT","host":%q,"port":9092,"securityProtocol":2}]}`, incarnation, host)
}

// fencings returns the records of a broker that is fenced and unfenced several times.
func fencings(broker, times int) []string {
	change := `BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"fenced":%d}`
	return slices.Repeat([]string{fmt.Sprintf(change, broker, 1), fmt.Sprintf(change, broker, -1)}, times)
}
