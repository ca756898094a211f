package alerts

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

func TestGroupsWithOneCauseShareAnAlert(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		w.Topic("other", 10)
		readers := []*lagtest.Reader{
			w.Reader("a", "orders", 100), w.Reader("b", "orders", 100), w.Reader("c", "orders", 100), w.Reader("unrelated", "other", 100),
		}
		w.Run(10 * time.Minute)
		w.metadata(`AccessControlEntryRecord {"id":"$1","resourceType":2,"resourceName":"orders","patternType":3,` +
			`"principal":"User:*","host":"*","operation":3,"permissionType":2}`)
		for _, r := range readers {
			r.Rate = 0
		}
		w.Run(4 * time.Minute)
		require.Equal(t, []string{"stuck critical a", "stuck critical unrelated"}, w.active())
		shared := w.observe().Active[0]
		require.Contains(t, shared.Summary, "waiting. The same cause affects b and c.")
		require.Contains(t, shared.Evidence, "a new ACL denies User:* READ on topic orders.")

		w.groupRules = grouprules.New([]grouprules.Rule{{Match: regexp.MustCompile("^c$"), Labels: map[string]string{"team": "search"}}})
		require.Equal(t, []string{"stuck critical a", "stuck critical c", "stuck critical unrelated"}, w.active(), "another team needs its own alert")

		w.firing, w.groupRules = []notify.Key{w.observe().Active[1].Key}, nil
		require.Equal(t, []string{"stuck critical c", "stuck critical unrelated"}, w.active(), "a firing alert is not replaced")

		w.firing, readers[0].Rate = []notify.Key{shared.Key}, 1000
		w.observe()
		w.Run(time.Minute)
		require.Equal(t, []string{"stuck critical unrelated"}, w.active(), "the remaining groups may be about to recover")
		w.Run(2 * time.Minute)
		require.Equal(t, []string{"stuck critical b", "stuck critical unrelated"}, w.active(), "they page if they do not")
	})
}

// Two sidecars each own one group of an application.
func TestOneApplicationSendsOneAlert(t *testing.T) {
	simulate(t, func(w *world) {
		w.Topic("orders", 10)
		bump := func(group, member string, epoch int) {
			w.Wait(time.Since(w.Now()))
			w.Groups(0, fmt.Sprintf(`5 {"groupId":%q,"memberId":"of-orders"} %s`, group, member),
				fmt.Sprintf(`3 {"groupId":%q} {"epoch":%d}`, group, epoch))
		}
		join := func(group string) *lagtest.Reader {
			bump(group, `{"clientHost":"/10.0.0.7","subscribedTopicNames":["orders"]}`, 1)
			return w.Reader(group, "orders", 100)
		}
		readers := map[string]*lagtest.Reader{"neighbor": join("neighbor")} // all have the same address
		w.Run(time.Minute)
		readers["shop"], readers["shop-billing"] = join("shop"), join("shop-billing")
		w.Run(10 * time.Minute)
		for group, r := range readers {
			w.Groups(0, fmt.Sprintf(`8 {"groupId":%q,"memberId":"of-orders"} null`, group))
			bump(group, "null", 2)
			r.Rate, r.Every = 0, 0
		}
		w.Run(5 * time.Minute)

		peer, own, peerConfig := &world{World: w.World, t: w.t, rules: new(*w.rules)}, w.rules, *w.rules.Config
		own.Config.Exclude, peerConfig.Include, peer.rules.Config = "billing", "billing", &peerConfig
		own.Claims, peer.rules.Claims = new(Claims), new(Claims)
		own.PeerClaims = func(context.Context) [][]byte { return [][]byte{peer.rules.Claims.Encode(), []byte("garbage")} }
		peer.rules.PeerClaims = func(context.Context) [][]byte { return [][]byte{own.Claims.Encode()} }
		require.Equal(t, []string{"noConsumers critical shop-billing"}, peer.active(), "before it has heard of the others")
		require.Equal(t, []string{"noConsumers critical neighbor", "noConsumers critical shop"}, w.active())
		require.Contains(t, w.observe().Active[1].Summary, "The same holds for shop-billing, whose members stopped together")
		require.Empty(t, peer.active())

		w.Run(2 * claimLifetime)
		require.Equal(t, []string{"noConsumers critical shop-billing"}, peer.active(), "after the other sidecar has stopped")
	})
}

func TestSameEvent(t *testing.T) {
	hosts := []string{"/10.0.0.1"}
	first := &exit{Hosts: hosts, At: 100_000, JoinedAt: 1000}
	for name, c := range map[string]struct {
		other *exit
		want  bool
	}{
		"came and went together":          {&exit{Hosts: hosts, At: 103_000, JoinedAt: 4000, SharesAddress: true}, true},
		"joined at another time":          {&exit{Hosts: hosts, At: 100_000, JoinedAt: 50_000}, false},
		"left at another time":            {&exit{Hosts: hosts, At: 130_000, JoinedAt: 1000}, false},
		"another host":                    {&exit{Hosts: []string{"/10.0.0.2"}, At: 100_000, JoinedAt: 1000}, false},
		"unknown join, exclusive address": {&exit{Hosts: hosts, At: 100_000}, true},
		"unknown join, behind NAT":        {&exit{Hosts: hosts, At: 100_000, SharesAddress: true}, false},
		"no departure":                    {nil, false},
	} {
		require.Equal(t, c.want, first.isSameEvent(c.other), name)
	}
}

func TestWarningDoesNotDelayAPage(t *testing.T) {
	key := func(group string) notify.Key { return notify.Key{Class: notify.Finding, Kind: "stuck", Group: group} }
	rules := &Rules{Config: &config.Default().Notify, Sender: &world{firing: []notify.Key{key("a")}}}
	for _, step := range []struct {
		severity string
		active   int
	}{{"warning", 1}, {"critical", 2}} {
		o := &Observation{
			Rules: rules, now: time.Now(), mergedInto: map[notify.Key]string{}, sharedCauses: map[notify.Key]string{key("a"): "quota", key("b"): "quota"},
			Active: []notify.Alert{{Key: key("a"), Severity: "warning"}, {Key: key("b"), Severity: step.severity}},
		}
		o.merge(t.Context())
		require.Len(t, o.Active, step.active)
	}
}

func TestClaimSets(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	word := func() string { return []string{"", "a", "b"}[random.IntN(3)] }
	all, cohorts := make([]claim, 500), []*api.Cohort{nil, nil, {Groups: 50}, {Groups: 60}}
	var want [][]*claim
	for i := range all {
		all[i] = claim{Group: fmt.Sprint(i), Kind: word(), Audience: word(), Cause: word()}
		all[i].cohort = cohorts[random.IntN(len(cohorts))]
		if i%4 > 0 {
			all[i].Exit = &exit{Hosts: []string{word()}, At: random.Int64N(4 * together)}
		}
		if at := slices.IndexFunc(want, func(set []*claim) bool { return set[0].covers(&all[i]) }); at >= 0 {
			want[at] = append(want[at], &all[i])
		} else {
			want = append(want, []*claim{&all[i]})
		}
	}
	require.Equal(t, want, claimSets(all))
}

func TestPeerClaimsAreFetchedOnce(t *testing.T) {
	requests := 0
	o := &Observation{Rules: &Rules{PeerClaims: func(context.Context) [][]byte { requests++; return nil }}}
	for range 3 {
		require.False(t, o.isWithheldByPeer(t.Context(), new(notify.Alert)))
	}
	require.Equal(t, 1, requests)
}
