package grouprules

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type labels = map[string]string

func sample() *List {
	return New([]Rule{
		{Match: regexp.MustCompile(`^payments-audit$`), Labels: labels{"tier": ""}, MaxLag: new(time.Duration(0))},
		{Match: regexp.MustCompile(`^payments-`), Labels: labels{"team": "payments"}, MaxLag: new(5 * time.Minute)},
		{Match: regexp.MustCompile(`canary`), Ignore: new(false)},
		{Match: regexp.MustCompile(`-test`), Ignore: new(true)},
		{Match: regexp.MustCompile(`^(payments|orders)`), Labels: labels{"team": "shop", "tier": "1"}, MaxLag: new(time.Hour)},
	})
}

func TestFirstRuleThatSetsAValueWins(t *testing.T) {
	l := sample()
	for group, want := range map[string]Settings{
		"payments-eu":    {Labels: labels{"team": "payments", "tier": "1"}, MaxLag: 5 * time.Minute},
		"payments-audit": {Labels: labels{"team": "payments"}},
		"orders":         {Labels: labels{"team": "shop", "tier": "1"}, MaxLag: time.Hour},
		"load-test-7":    {Ignore: true},
		"canary-test":    {},
		"billing":        {},
	} {
		require.Equal(t, want, l.For(group), group)
		require.Equal(t, want, l.For(group), "%s, cached", group)
	}
	require.Zero(t, New(nil).For("payments-eu"))
}

func TestKnownGroupsDoNotAllocate(t *testing.T) {
	l := sample()
	var groups []string
	for i := range 10_000 {
		groups = append(groups, fmt.Sprintf("payments-%d", i), fmt.Sprintf("no-rule-matches-this-group-%d", i))
	}
	require.Zero(t, testing.AllocsPerRun(2, func() { // the first, uncounted run fills the cache
		for _, g := range groups {
			l.For(g)
		}
	}))
}

func TestCacheIsBounded(t *testing.T) {
	l, long := sample(), strings.Repeat("x", 1000)
	var callers sync.WaitGroup
	for caller := range 4 {
		callers.Go(func() {
			for i := range 2000 {
				assert.Equal(t, time.Hour, l.For(fmt.Sprint("orders", caller, i, long)).MaxLag)
			}
		})
	}
	callers.Wait()
	require.Less(t, len(l.byGroup)*len(long), maxCacheBytes)
}
