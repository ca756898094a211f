package applog

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/web/api"
)

const memberID = "rdkafka-0b6e7a52-3c1d-4f0e-9a77-5d2c8e41f9b3"

// identifies reports whether some lines identify a log, after so many others that only a search of every line can find them.
func identifies(t *testing.T, instanceID string, lines ...string) bool {
	g := stalledGroup("billing", "orders", 2, 302, onset.UnixMilli())
	g.Members = append(g.Members, api.Member{MemberID: memberID, ClientID: "rdkafka", InstanceID: &instanceID})
	log := strings.Repeat(once(earlier, "INFO working"), identifyingEntries)
	for _, line := range lines {
		log += once(onset, line)
	}
	events := read(t, NewSubject("billing", g, nil, now), log+every(onset, now, "ERROR the ledger is closed")).Finish(nil).Facts.Events
	return len(events) > 0 && !events[0].IsAnonymous
}

func TestMemberIDIdentifiesALog(t *testing.T) {
	for text, want := range map[string]bool{
		"INFO I am ID.": true, "DEBUG [ID] poll": true, `{"level":"info","member":"ID"}`: true, "INFO member-ID/3": true, "INFO state\n  id: ID": true,
		"INFO " + strings.Repeat("x ", 3000) + "(ID)": true,
		"INFO nobody": false, "INFO IDa": false, "INFO libID": false, "INFO " + memberID[:30]: false, "INFO " + memberID[8:]: false, "INFO m-1": false,
		"INFO [Consumer clientId=c, groupId=audit] ID": false,
	} {
		assert.Equal(t, want, identifies(t, "", strings.ReplaceAll(text, "ID", memberID)), text)
	}
}

func TestInstanceIDIdentifiesALog(t *testing.T) {
	for _, c := range []struct {
		id, line string
		want     bool
	}{
		{"ledger-0", "INFO started as ledger-0.", true},
		{"ledger-0", `{"level":"info","instance":"ledger-0"}`, true},
		{memberID[8:], "INFO instance=" + memberID[8:], true},
		{"ledger-1", "INFO started as ledger-10", false},
		{"ledger-1", "INFO started as old-ledger-1", false},
		{"ledger-1", "INFO calling ledger-1.shop.svc", false},
		{"worker-1", "INFO [worker-1] started", false},
		{"primary", "INFO the primary is up", false},
		{"1", "INFO 1 order", false},
		{"orders-2", "INFO assigned orders-2", false},
		{"ip-10-0-1-2.ec2.internal", "INFO on ip-10-0-1-2.ec2.internal", false},
	} {
		assert.Equal(t, c.want, identifies(t, c.id, c.line), "%s in %s", c.id, c.line)
	}
}

func TestStoppedOffsetIdentifiesALog(t *testing.T) {
	for text, want := range map[string]bool{
		"INFO handling orders-2@302": true, "DEBUG orders[2] offset=302": true, "topic=orders partition=2 offset=302": true, "INFO (orders/2/302)": true,
		`{"level":"info","offset":302,"partition":2,"topic":"orders"}`: true, `{"level":"info","kafka":{"partition":2,"offset":"302"}}`: true,
		"WARN slow: orders:2:302": true, "INFO orders [2] at offset 302": true, "INFO TopicPartition(topic='orders', partition=2) offset 302": true,
		"INFO orders-2@301|INFO orders-2@302":                   true,
		"INFO orders-2@302|INFO orders-2@303|INFO orders-2@302": true,

		"INFO orders-2@302|INFO orders-2@303": false, "INFO partition=2 offset=302|INFO partition=2 offset=303": false,
		"INFO orders-2@3021": false, "INFO orders-1@302": false, "INFO orders-21@302": false, "INFO old-orders-2@302": false,
		"INFO topic=payments partition=2 offset=302": false, "INFO GET /orders/2 302": false, "INFO GET /orders?offset=302": false,
		"INFO [Producer clientId=p] sent orders-2@302": false, "INFO [Consumer clientId=c, groupId=audit] at orders-2@302": false,
	} {
		assert.Equal(t, want, identifies(t, "", strings.Split(text, "|")...), text)
	}
}
