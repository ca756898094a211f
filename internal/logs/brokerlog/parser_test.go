package brokerlog

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tests of internal/cli/command read the logs of real brokers. These cover what a broker does not write by itself.

const expired = "[GroupCoordinator 1]: Member m-1 in group g has failed, removing it from the group"

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC).UnixMilli()

func apache(message string) string {
	return "[2026-01-02 12:00:00,000] INFO " + message + " (kafka.coordinator.group.GroupCoordinator)"
}

func denial(group string) string {
	return "Principal = User:a is Denied operation = READ from host = 10.0.0.1 on resource = Group:LITERAL:" + group +
		" for request = JoinGroup with resourceRefCount = 1 based on rule DefaultDeny"
}

func collecting(into *[]Event) *Parser {
	return &Parser{Emit: func(e *Event) { *into = append(*into, *e) }}
}

// parse passes a text to Lines in pieces of the given size.
func parse(text string, size int) (events []Event, counts Counts) {
	lines := Lines{Parser: collecting(&events)}
	for piece := range slices.Chunk([]byte(text), size) {
		_, _ = lines.Write(piece)
	}
	lines.Flush()
	return events, lines.Counts
}

// wrapped maps a line to its time minus noon. A local time is absent.
var wrapped = map[string]*time.Duration{
	"\ufeff" + apache(expired) + "\r\n":                               nil,
	"server.log:" + apache(expired):                                   nil,
	"123:" + apache(expired):                                          nil,
	fmt.Sprintf(`{"severity":"INFO","message":%q}`, apache(expired)):  nil,
	"kafka-1  | " + apache(expired):                                   nil,
	"Jan 02 12:00:00 host kafka[1]: " + apache(expired):               nil,
	fmt.Sprintf(`{"log":%q,"stream":"stdout"}`, apache(expired)+"\n"): nil,
	fmt.Sprintf(`{"_PID":"1","MESSAGE":%q}`, apache(expired)):         nil,

	"2026-01-02 12:00:00,000 [group-coordinator-event-processor-2] INFO  o.a.k.c.g.GroupMetadataManager - " + expired:         nil,
	"2026-01-02 12:00:00,000 INFO [kafka.coordinator.group.GroupCoordinator] (executor-Heartbeat) " + expired:                 nil,
	"2026-01-02 12:00:00.000  INFO 1 --- [ecutor-Heartbeat] k.c.group.GroupCoordinator   : " + expired:                        nil,
	"2026-01-02 12:00:00,000 INFO kafka.coordinator.group.GroupCoordinator: " + expired:                                       nil,
	"02 Jan 2026 12:00:00,000 | INFO  | GroupCoordinator:66 - " + expired:                                                     nil,
	"2026/01/02 12:00:00 \x1b[32mINFO \x1b[m [executor-Heartbeat] " + expired + " (kafka.coordinator.group.GroupCoordinator)": nil,

	"2026-01-02T12:00:01Z 13:00:01.000 [main] INFO GroupCoordinator - " + expired:  new(time.Second),
	"[pod/k-0/kafka] 2026-01-02T11:00:00.004123456Z " + apache(expired):            new(-time.Hour),
	"2026-01-02T12:00:00Z\tinfo\t" + apache(expired):                               new(time.Duration(0)),
	fmt.Sprintf(`server.log:{"timeMillis":%d,"message":%q}`, noon, expired):        new(time.Duration(0)),
	"2026-01-02T12:00:00+0530 host kafka[1]: " + apache(expired):                   new(-330 * time.Minute),
	fmt.Sprintf(`{"@timestamp":"2026-01-02T12:00:00.250Z","message":%q}`, expired): new(250 * time.Millisecond),
	fmt.Sprintf(`[pod/k-0/kafka] {"timeMillis":%d,"message":%q}`, noon+1, expired): new(time.Millisecond),
}

func TestPrefixesAndWrappers(t *testing.T) {
	for line, shift := range wrapped {
		want := Event{Kind: SessionExpired, At: noon, IsLocal: shift == nil, Group: "g", Member: "m-1", Line: expired[22:]}
		if shift != nil {
			want.At += shift.Milliseconds()
		}
		events, _ := parse(line, 7)
		assert.Equal(t, []Event{want}, events, line)
	}
}

func TestLinesWithoutEvents(t *testing.T) {
	for line, want := range map[string]Counts{
		apache("Rolled a segment"):                                                                          {},
		apache("[GroupCoordinator 1]: Startup complete."):                                                   {Ignored: 1},
		apache(strings.Replace(denial("g"), "READ", "DELETE", 1)):                                           {Ignored: 1},
		apache("[GroupCoordinator 1]: A new message"):                                                       {Unrecognized: 1},
		fmt.Sprintf(`{"@timestamp":"2026-01-02T12:00:00Z","message":%q}`, "Bad client ID "+apache(expired)): {},
		"12:00 " + expired:                                                                      {Unrecognized: 1},
		apache("Bad client ID " + apache(expired)):                                              {Unrecognized: 1},
		"2026-01-02 12:00:00,000 INFO ReplicaManager - [c] " + expired:                          {Unrecognized: 1},
		"2026-01-02 12:00:00,000 INFO ReplicaManager Rejected " + expired:                       {Unrecognized: 1},
		"2026-01-02 12:00:00,000 [GroupCoordinator 1]: INFO " + expired + " (GroupCoordinator)": {Unrecognized: 1},
		apache(denial(strings.Repeat("g", maxMessage))):                                         {Rejected: 1},
		apache(denial(strings.Repeat("g", 3*MaxLine))):                                          {Rejected: 1},
	} {
		events, counts := parse(line, 1000)
		assert.Empty(t, events, "%.200s", line)
		assert.Equal(t, want, counts, "%.200s", line)
	}
}

// render fills a template's fields.
func render(t *template, value func(field) string) string {
	text := string(t.literals[0])
	for i, f := range t.fields {
		text += value(f) + string(t.literals[i+1])
	}
	return text
}

// Whichever parts of other messages a client puts into its fields, a framed entry is never attributed to another group.
func TestImitationsKeepTheirGroup(t *testing.T) {
	random, all := rand.New(rand.NewPCG(1, 2)), slices.Concat(messages[:]...)
	fixed := map[field]string{epoch: "1", operation: "READ", resourceType: "Group", trigger: "removing member m on heartbeat expiration"}
	imitation := func() string {
		text := render(all[random.IntN(len(all))], func(f field) string { return fixed[f] + "\x00" })
		parts := strings.Split(text, "\x00")
		from := random.IntN(len(parts))
		return "victim" + strings.Join(parts[from:from+random.IntN(len(parts)-from+1)], "victim")
	}
	understood := 0
	for range 100_000 {
		own, format := imitation()+"\x1b[m!", all[random.IntN(len(all))]
		message := render(format, func(f field) string {
			switch {
			case f == group:
				return own
			case fixed[f] != "":
				return fixed[f]
			}
			return imitation()
		})
		var events []Event
		collecting(&events).ParseDatagram([]byte(apache("[GroupCoordinator 1]: " + message)))
		for _, e := range events {
			understood++
			if format.kind == LoadFailed { // it has a partition in place of the group
				require.Equal(t, []string{"", own}, []string{e.Group, e.Topic}, message)
				continue
			}
			require.Equal(t, own, e.Group, message)
		}
	}
	assert.Greater(t, understood, 10_000)
}

func FuzzLines(f *testing.F) {
	for line := range wrapped {
		f.Add(line+"\n"+apache(denial("g")), uint8(3))
	}
	for _, t := range slices.Concat(messages[:]...) {
		f.Add(apache("[GroupCoordinator 1]: "+render(t, func(field) string { return "1" })), uint8(9))
	}
	for line := range failures {
		f.Add(line, uint8(5))
	}
	f.Fuzz(func(t *testing.T, text string, size uint8) {
		whole, _ := parse(text, len(text)+1)
		pieces, _ := parse(text, int(size)+1)
		require.Equal(t, whole, pieces)
		(&Parser{Emit: NewLog(nil).Add, Notify: new(Status).Add}).ParseDatagram([]byte(text))
		LastLocalTime([]byte(text))
	})
}
