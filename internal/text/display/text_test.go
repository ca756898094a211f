package display

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTable(t *testing.T) {
	for name, color := range map[string]bool{"plain": false, "color": true} {
		text := NewText(&Output{Color: color})
		text.Table("  ", [][]string{
			{text.Bold("GROUP"), "STATE", "EPOCH"},
			{"消费者", text.Red("Empty"), "3"},
			{"e\u0301", "", "12"},
			{"only one"},
			{"a", "b", ""},
		})
		got := string(text.Bytes())
		if color {
			require.Equal(t, 2, bytes.Count(text.Bytes(), []byte(styleEnd)))
			require.Contains(t, got, "\x1b[31mEmpty\x1b[0m   3\n")
			continue
		}
		require.Equal(t, "  GROUP    STATE   EPOCH\n"+
			"  消费者   Empty   3\n"+
			"  e\u0301                12\n"+
			"  only one\n"+
			"  a        b\n", got, name)
	}
}

func TestProgress(t *testing.T) {
	var b bytes.Buffer
	now := time.Unix(0, 0)
	out := &Output{Err: &b, ShowsProgress: true, Now: func() time.Time { return now }}
	p := out.NewProgress(200)
	p.Add(50, "a")
	require.Empty(t, b.String(), "no progress is shown for short operations")
	p.Clear()
	require.Empty(t, b.String())
	now = now.Add(progressPause)
	p.Add(50, "b\x1b")
	p.Add(1, "c")
	require.Equal(t, "\r\x1b[K 50% b\\u001B", b.String())
	now = now.Add(progressPause)
	p.Add(999, "d")
	p.Clear()
	p.Clear()
	require.Equal(t, "\r\x1b[K 50% b\\u001B\r\x1b[K100% d\r\x1b[K", b.String())

	b.Reset()
	out.Size = func() (int, int) { return 6, 24 }
	for range 2 {
		now = now.Add(progressPause)
		p.Show("a long step")
	}
	require.Equal(t, "\r\x1b[Ka lon", b.String(), "a line neither wraps nor repeats")

	out.ShowsProgress = false
	p = out.NewProgress(1)
	p.Add(1, "x")
	p.Clear()
	require.Nil(t, p)
}

func TestVeryLongCellIsShortened(t *testing.T) {
	long := strings.Repeat("é", 300)
	for wide, want := range map[bool]string{false: strings.Repeat("é", 97) + "...", true: long} {
		text := &Text{Wide: wide}
		text.Table("", [][]string{{long, long}})
		require.Equal(t, want+"   "+long+"\n", string(text.Bytes()))
	}
}
