package alerts

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/alerting/notify"
)

// pending returns the active alerts as "kind severity pending".
func (w *world) pending() (all []string) {
	for _, a := range w.observe().Active {
		all = append(all, fmt.Sprint(a.Kind, " ", a.Severity, " ", a.Pending))
	}
	return all
}

func TestOnlyARestartMakesAnOutageWait(t *testing.T) {
	broker := func(id int, change string) string {
		return fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":2,%s}`, id, change)
	}
	partition := func(leader int, isr string) string {
		return fmt.Sprintf(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"leader":%d,"isr":[%s]}`, leader, isr)
	}
	const fenced, unfenced, stopping = `"fenced":1`, `"fenced":-1`, `"inControlledShutdown":1`
	const registered = `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"incarnationId":"$77","fenced":true}`
	type batch = []string
	for name, c := range map[string]struct {
		minISR  string
		batches []batch
		want    string
	}{
		"a crash":                   {"3", []batch{{partition(3, "3,4"), broker(2, fenced)}}, "brokerDown critical 15s"},
		"a crash without an outage": {"2", []batch{{partition(3, "3,4"), broker(2, fenced)}}, "brokerDown warning 15s"},
		"a restart":                 {"3", []batch{{broker(2, stopping), partition(3, "3,4")}, {broker(2, fenced)}}, "brokerDown critical 0s"},
		"a restart without an outage": {
			"2", []batch{{broker(2, stopping), partition(3, "3,4")}, {broker(2, fenced)}}, "brokerDown warning 0s",
		},
		"a follower restarts, which needs no controlled shutdown": {
			"3", []batch{{partition(2, "2,4"), broker(3, fenced)}}, "brokerDown critical 0s",
		},
		"a restarted broker catches up": {
			"3", []batch{{broker(2, stopping), partition(3, "3,4")}, {broker(2, fenced)}, {registered}, {broker(2, unfenced)}},
			"underMinIsr critical 0s",
		},
		"two replicas are stopped": {
			"2", []batch{{broker(2, stopping), partition(3, "3,4")}, {broker(3, stopping), partition(4, "4")}}, "brokerDown critical 15s",
		},
		"running followers leave the ISR": {"2", []batch{{partition(2, "2")}}, "underMinIsr critical 15s"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 0, "min.insync.replicas", c.minISR)
				for id := 4; id >= 2; id-- {
					w.moveTo(id, "$10")
				}
				w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"replicas":[2,3,4],"isr":[2,3,4]}`)
				w.Run(5 * time.Minute)
				for _, records := range c.batches {
					w.metadata(records...)
					w.Run(5 * time.Second)
				}
				assert.Equal(t, []string{c.want}, w.pending())
			})
		})
	}
}

func TestAnOutageIsUnsentUntilItHasPaged(t *testing.T) {
	simulate(t, func(w *world) {
		isUnsent := func() bool { return w.rules.HasUnsentOutage(w.t.Context(), w.View(), "prod", time.Now()) }
		w.Topic("orders", 10)
		w.moveTo(2, "$10")
		w.Reader("stalled", "orders", 0)
		w.Run(6 * time.Minute)
		assert.False(t, isUnsent(), "a group's problem waits for the next sweep")

		w.metadata(`PartitionChangeRecord {"topicId":"$10","partitionId":0,"leader":-1}`,
			`BrokerRegistrationChangeRecord {"brokerId":2,"brokerEpoch":2,"fenced":1}`)
		w.Run(5 * time.Second)
		assert.True(t, isUnsent())
		w.reports = false
		assert.False(t, isUnsent(), "another sidecar sends it")

		w.reports = true
		page := w.observe().Active[0]
		warning := page
		warning.Severity = "warning"
		w.firing, w.sent = []notify.Key{page.Key}, map[notify.Key]notify.Alert{page.Key: warning}
		assert.True(t, isUnsent(), "only a warning has been sent")
		w.sent[page.Key] = page
		assert.False(t, isUnsent())
	})
}

func TestRecordedCauseShortensAStall(t *testing.T) {
	const (
		acl = `AccessControlEntryRecord {"id":"$%d","resourceType":%d,"resourceName":%q,"patternType":3,"principal":"User:app","host":"*",` +
			`"operation":3,"permissionType":3}`
		revoked = `RemoveAccessControlEntryRecord {"id":"$%d"}`
	)
	for name, c := range map[string]struct {
		ranFor  time.Duration
		records []string
		want    []string
	}{
		"its ACL is deleted":     {10 * time.Minute, []string{fmt.Sprintf(revoked, 51)}, []string{"stuck critical 10s"}},
		"its ACL is replaced":    {10 * time.Minute, []string{fmt.Sprintf(revoked, 51), fmt.Sprintf(acl, 53, 2, "orders")}, nil},
		"another ACL is deleted": {10 * time.Minute, []string{fmt.Sprintf(revoked, 52)}, nil},
		"it is not steady yet":   {2 * time.Minute, []string{fmt.Sprintf(revoked, 51)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(w *world) {
				w.Topic("orders", 10)
				w.metadata(fmt.Sprintf(acl, 50, 3, "g"), fmt.Sprintf(acl, 51, 2, "orders"), fmt.Sprintf(acl, 52, 2, "other"))
				reader := w.Reader("g", "orders", 100)
				w.Run(c.ranFor)
				w.metadata(c.records...)
				reader.Rate, reader.Every = 0, 0
				w.Run(40 * time.Second)
				assert.Equal(t, c.want, w.pending())
			})
		})
	}
}
