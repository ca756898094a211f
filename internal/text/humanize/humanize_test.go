package humanize

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func TestName(t *testing.T) {
	for in, want := range map[string]string{
		"orders":          "orders",
		"__a.b-c:1@/ü中":   "__a.b-c:1@/ü中",
		"":                `""`,
		"two words":       `"two words"`,
		"no-break\u00a0x": "\"no-break\u00a0x\"",
		`quote"`:          `"quote\""`,
		`back\slash`:      `"back\\slash"`,
		"\x1b]0;x\a":      `"\u001B]0;x\u0007"`,
		"\u009b2J":        `"\u009B2J"`,
		"a\u202eb":        `"a\u202Eb"`,
		"a\nb":            `"a\u000Ab"`,
		"\xff":            "\"\ufffd\"",
	} {
		require.Equal(t, want, Name(in))
	}
	require.Equal(t, `say "x" in C:\y`, Escape(`say "x" in C:\y`))
	require.Equal(t, "a\\u000Ab\\u0085\ufffd", Escape("a\nb\u0085\xff"))
}

func FuzzUnescape(f *testing.F) {
	for _, name := range []string{"a\nb", "dom\\name\x1b", `say "x"`, "a b\u202e", "\U000E0001\t"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		Unescape(name)
		if !utf8.ValidString(name) {
			return
		}
		asJSON, err := json.Marshal(name)
		require.NoError(t, err)
		spellings := []string{Name(name), string(asJSON), string(asJSON[1 : len(asJSON)-1])}
		if !strings.Contains(name, `\u`) { // Escape does not escape backslashes
			spellings = append(spellings, Escape(name))
		}
		for _, typed := range spellings {
			require.Contains(t, append(Unescape(typed), typed), name, typed)
		}
	})
}

func TestClock(t *testing.T) {
	zone := time.FixedZone("CET", 3600)
	c := Clock{Now: time.Date(2026, 3, 1, 0, 30, 0, 0, zone), Zone: zone}
	ms := func(s string) int64 {
		at, err := time.Parse(time.RFC3339Nano, s)
		require.NoError(t, err)
		return at.UnixMilli()
	}
	require.Equal(t, "00:08:17.317 CET", c.Format(ms("2026-02-28T23:08:17.317Z")), "what counts as today depends on the time zone")
	require.Equal(t, "2026-02-28 23:59:59.999 CET", c.Format(ms("2026-02-28T22:59:59.999Z")))
	require.Equal(t, "2025-03-01 00:30:00.000 CET", c.Format(ms("2025-02-28T23:30:00Z")))
	require.Equal(t, "-", c.Format(-1))
	require.Equal(t, "1970-01-01 00:00:00.000 UTC", Clock{}.Format(0))
	require.NotEmpty(t, c.Format(1<<63-1))
}

func TestFormats(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0 ms", 317 * time.Millisecond: "317 ms", 1200 * time.Millisecond: "1.2 s", 9 * time.Second: "9 s", 9999 * time.Millisecond: "9.9 s",
		37 * time.Second: "37 s", 252 * time.Second: "4 min 12 s", 3*time.Hour + 5*time.Minute: "3 h 5 min", 51 * time.Hour: "2 d 3 h",
	} {
		require.Equal(t, want, Duration(d))
	}
	for n, want := range map[int64]string{0: "0 B", 1023: "1023 B", 1024: "1.0 KiB", 3_500_000: "3.3 MiB", 1 << 62: "4194304.0 TiB"} {
		require.Equal(t, want, Size(n))
	}
	for _, c := range []struct {
		numbers []int32
		want    string
	}{{nil, ""}, {[]int32{5}, "5"}, {[]int32{2, 0, 1}, "0-2"}, {[]int32{0, 2, 3, 7, 9, 10}, "0,2-3,7,9-10"}} {
		require.Equal(t, c.want, Ranges(c.numbers))
	}
	either := func(names []string) string { return Or(Limit(Names(names), MaxListed)) }
	require.Equal(t, "0_0-0_2 0_5 1_0 1_1", Tasks(map[string][]int32{"1": {1, 0}, "0": {0, 1, 2, 5}}))
	many := []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"}
	require.Equal(t, "", either(nil))
	require.Equal(t, "a", either(many[:1]))
	require.Equal(t, `a or "\u001B"`, either([]string{"a", "\x1b"}))
	require.Equal(t, "a, b, c, d, e, f, g, h or 2 others", either(many))
	require.Equal(t, "a, b and c", And(Limit(many[:3], 2)), "listing one more name is shorter than printing a count")
}

func TestPartitions(t *testing.T) {
	require.Equal(t, `"a b-7", orders 0-2, returns-1`, Partitions(map[string][]int32{"orders": {0, 1, 2}, "returns": {1}, "a b": {7}}))
}

func TestShellWord(t *testing.T) {
	for _, name := range []string{"orders", "", "a b", "it's $(id) `id` \\", "a\n\x1b[31m1'\\", "caf\xe9", "\u202egé"} {
		word := ShellWord(name)
		require.Equal(t, Escape(word), word)
		got, err := exec.Command("bash", "-c", "printf %s "+word).Output()
		require.NoError(t, err)
		require.Equal(t, name, string(got))
	}
}

func TestPathSegment(t *testing.T) {
	require.Equal(t, "My-sink_1.0%2F..%3F%20%1B%C3%A9", PathSegment("My-sink_1.0/..? \x1bé"))
}
