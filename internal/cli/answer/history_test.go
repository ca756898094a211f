package answer

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

func changed(offset kafka.Offset, at api.Time, summaries ...string) api.Change {
	c := api.Change{Offset: offset, Timestamp: at}
	for _, s := range summaries {
		c.Changes = append(c.Changes, api.MetadataChange{Summary: s})
	}
	return c
}

func historyText(h *History, wide bool) string {
	out := &display.Output{Format: display.TextFormat}
	if wide {
		out.Format = display.WideFormat
	}
	t := display.NewText(out)
	h.Text(t)
	return string(t.Bytes())
}

// A metadata change is listed before the rebalances it triggered, even if their timestamps are equal. Untrusted names
// are escaped.
func TestHistory(t *testing.T) {
	snapshot := changed(90, minute, "topic a is deleted\x1b", "b", "c", "d", "e")
	snapshot.Snapshot, snapshot.FromOffset, snapshot.MoreChanges = true, 70, 5
	off := changed(91, 2*minute, "x")
	off.Rebalances = []api.SetOff{{Group: "g"}, {Group: "h"}, {Group: "g"}}
	guess := caused("g", 2, api.Cause{Summary: "left", Confidence: "likely", Partition: new(int32(0))},
		api.Cause{Summary: "the same change, as an earlier release worded it", Partition: new(int32(1))})
	guess.ID = "c/t/3/44"
	h := NewHistory([]api.Change{off, snapshot}, []api.Rebalance{guess}, "", Scope{})
	h.Gaps = []api.Gap{{FromEpoch: 3, ToEpoch: 4}}
	require.Equal(t, `1970-01-01 00:01:00.000 UTC  metadata 90       at some point after offset 70: topic a is deleted\u001B
                                                 b
                                                 c
                                                 and 7 more
1970-01-01 00:02:00.000 UTC  metadata 91       x
                                                 triggered rebalances in 2 groups: g h
1970-01-01 00:02:00.000 UTC  offsets-3 44      g  epoch 2  took 1 s
                                                 left (likely)
epochs 3 to 4 were not observed
`, historyText(h, false))
	require.Contains(t, historyText(h, true), " e\n")
	require.Equal(t, "no events today\n", historyText(NewHistory(nil, nil, "today", Scope{}), false))
	require.Equal(t, "no events are known today\n", historyText(NewHistory(nil, nil, "today", Scope{Missing: []api.Missing{{Broker: 1}}}), false))
}

// The text output omits the oldest events beyond maxEvents, and reports how many it omitted.
func TestHistoryIsBounded(t *testing.T) {
	var list []api.Change
	for n := range kafka.Offset(maxEvents + 7) {
		list = append(list, changed(n, api.Time(n), "x"))
	}
	h := NewHistory(list, nil, "", Scope{})
	text := historyText(h, false)
	require.True(t, strings.HasPrefix(text, "7 earlier events (use -o wide to show all)\n"))
	require.NotContains(t, text, "metadata 6 ")
	require.Equal(t, maxEvents, strings.Count(text, "metadata"))
	require.Equal(t, maxEvents+7, strings.Count(historyText(h, true), "metadata"))
}

// Followed prints each change once. It prints a rebalance once when its cause is known, and again when it completes.
func TestFollowed(t *testing.T) {
	var stdout bytes.Buffer
	out := &display.Output{Out: &stdout, Format: display.TextFormat, Now: func() time.Time { return time.UnixMilli(int64(2 * minute)) }}
	var followed Followed
	shown := func(changes []api.Change, rebalances ...api.Rebalance) string {
		stdout.Reset()
		require.NoError(t, followed.Show(out, NewHistory(changes, rebalances, "", Scope{})))
		return stdout.String()
	}
	open := caused("g", 1, api.Cause{Summary: "m joined"})
	open.CompletedAt, open.DurationMs = nil, nil
	first := []api.Change{changed(1, minute, "first")}
	require.Contains(t, shown(first), "first")
	require.Empty(t, shown(first))
	unsettled := open
	unsettled.Settled = false
	require.Empty(t, shown(first, unsettled))
	text := shown(first, open)
	require.Contains(t, text, "in progress for 1 min")
	require.Contains(t, text, "m joined")
	require.NotContains(t, text, "first")
	require.Empty(t, shown(first, open))
	require.Contains(t, shown(first, caused("g", 1, api.Cause{Summary: "m joined"})), "took 1 s")
	require.Contains(t, shown(append(first, changed(2, 2*minute, "second"))), "second")
}

// Followed prints an offset event once, however many changes are added to it.
func TestFollowedOffsetEvents(t *testing.T) {
	var followed Followed
	h := NewHistory(nil, nil, "", Scope{})
	require.True(t, followed.New(h).IsEmpty())
	h.OffsetEvents = []api.OffsetEvent{{ID: "3/44", Kind: "rewound", At: minute, Summary: "back\x1b", Detail: "9 to 1"}}
	require.Equal(t, `1970-01-01 00:01:00.000 UTC  offsets-3 44      back\u001B
                                                 9 to 1
`, historyText(followed.New(h), false))
	h.OffsetEvents[0].Changes++
	require.True(t, followed.New(h).IsEmpty())
}
