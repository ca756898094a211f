package logdigest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
)

// Each log begins at start. The problem lasts from onset until now.
const (
	start = 1_800_000_000_000
	onset = start + 60*minute
	now   = onset + 5*minute
)

var clock = Clock{Form: logline.Zoned}

// server is the table of one node.
type server struct {
	Table[struct{}]
	id kafka.NodeID
}

func newServer(id kafka.NodeID) *server {
	return (&server{id: id}).logs(start, now, 10*second, "INFO Rolled segment 7 (kafka.Log)")
}

func (s *server) logs(from, until, every int64, text string) *server {
	var parser logline.Parser
	var e logentry.Entry
	for i, line := range strings.Split(text, "\n") {
		if l := parser.Parse([]byte(line)); i == 0 {
			e.Begin(l)
		} else {
			e.Continue(l)
		}
	}
	for at := from; at <= until; at += every {
		s.Add(&e, clock, at)
	}
	return s
}

// rank returns a summary of each line that leads or follows for a problem of broker 1, as a peer would rank them.
func rank(t *testing.T, exits []int64, servers ...*server) (all []string) {
	var digests []*Digest
	for _, s := range servers {
		sent, err := json.Marshal(s.Unusual(Span{start, now}, now))
		require.NoError(t, err)
		d := &Digest{Name: fmt.Sprint(s.id), Node: s.id}
		require.NoError(t, json.Unmarshal(sent, d))
		digests = append(digests, d)
	}
	for _, e := range Rank(digests, Question{Onset: onset, Until: now, Nodes: []kafka.NodeID{1}, Exits: exits}) {
		var names []string
		for _, d := range e.Sources {
			names = append(names, d.Name)
		}
		if e.StandsOut || e.SoundsBad || e.Recurs {
			text := strings.Fields(logentry.Quote(e.Line) + " " + logentry.Quote(e.Root))
			all = append(all, fmt.Sprint(e.StandsOut, names, " ", e.Novelty, " ", e.Occurrences.Count, " ", text))
		}
	}
	return all
}

func TestRank(t *testing.T) {
	const denial, failure = "INFO User:a is Denied from host 10.0.0.1 (kafka.logger)", "ERROR Append failed (kafka.Log)\njava.io.IOException: full"
	const fetch = "WARN [ReplicaFetcher replicaId=2, leaderId=%d] Error in fetch (kafka.Fetcher)"
	since := func(id kafka.NodeID, text string) *server { return newServer(id).logs(onset, now, 10*second, text) }
	for name, c := range map[string]struct {
		servers []*server
		exits   []int64
		want    []string
	}{
		"healthy":             {[]*server{newServer(1)}, nil, nil},
		"a denial at INFO":    {[]*server{since(1, denial)}, nil, []string{"true [1] new 31 [User:a is Denied from host 10.0.0.1]"}},
		"an error all along":  {[]*server{newServer(1).logs(start, now, 10*second, failure)}, nil, nil},
		"an error that ended": {[]*server{newServer(1).logs(onset, onset+minute, second, failure)}, nil, []string{"false [1] new 61 [Append failed IOException: full]"}},
		"before an exit": {
			[]*server{newServer(1).logs(onset-20*second, onset-20*second, 1, failure)}, []int64{onset},
			[]string{"true [1] new 1 [Append failed IOException: full]"},
		},
		"a surge without a pause": {
			[]*server{newServer(1).logs(start, onset-1, 500, denial).logs(onset, now-1, 10, denial)}, nil,
			[]string{"true [1] surged 30000 [User:a is Denied from host 10.0.0.1]"},
		},
		"on healthy brokers too": {[]*server{since(1, denial), since(2, denial)}, nil, []string{"false [1] new 31 [User:a is Denied from host 10.0.0.1]"}},
		"followers of the broker": {
			[]*server{since(2, fmt.Sprintf(fetch, 1)), since(3, fmt.Sprintf(fetch, 1))}, nil, []string{"true [2 3] new 62 [Error in fetch]"},
		},
		"followers of another": {[]*server{since(2, fmt.Sprintf(fetch, 3))}, nil, []string{"false [2] new 31 [Error in fetch]"}},
		"a secret":             {[]*server{since(1, "ERROR bad password=hunter22 \a")}, nil, []string{"true [1] new 31 [bad password=*** \a]"}},
	} {
		assert.Equal(t, c.want, rank(t, c.exits, c.servers...), name)
	}
}

func TestNormalTemplatesAreRemembered(t *testing.T) {
	const chronic = "ERROR The reporter has failed"
	row := newServer(1).logs(start, onset-10*second, 10*second, chronic).Save(start, onset)
	assert.NotContains(t, string(row), "reporter")
	for name, restoresFirst := range map[string]bool{"before the file is read again": true, "after it": false} {
		s := &server{id: 1}
		if restoresFirst {
			require.EqualValues(t, start, s.Restore(row, clock))
		}
		s.logs(onset-minute, now, 10*second, chronic)
		if !restoresFirst {
			require.EqualValues(t, start, s.Restore(row, clock))
		}
		assert.Empty(t, rank(t, nil, s), name)
		assert.InDelta(t, (now-start)/(10*second)+1, s.Templates()[0].Bursts.Total(), 1, name)
	}
	assert.NotEmpty(t, rank(t, nil, (&server{id: 1}).logs(onset-minute, now, 10*second, chronic)), "without the memory, it is new")
}

func FuzzTable(f *testing.F) {
	f.Add([]byte("2027-01-02 03:04:05 ERROR [a leaderId=1] b 5 ms (c.D) e.FException: g\n\tat h\nCaused by: i.JError\n"+
		"{\"level\":\"warn\",\"msg\":\"k\",\"error\":\"l\"}\nTraceback (most recent call last):\n  File\nKeyError: m"), newServer(1).Save(start, now))
	f.Fuzz(func(t *testing.T, text, row []byte) {
		var s server
		var parser, nested logline.Parser
		var e logentry.Entry
		s.Restore(row, clock)
		at := int64(start)
		for line := range bytes.Lines(text) {
			l := parser.Parse(line)
			if len(l.Body) == 0 {
				continue
			}
			if role, _ := e.Continue(l); role == logentry.None {
				e.Begin(l)
				e.ContinueObject(l.Thrown, &nested, func(logentry.Role, []byte) {})
			}
			at += int64(len(line)) * second
			s.Add(&e, clock, at)
		}
		require.LessOrEqual(t, len(rank(t, nil, &s)), len(s.Templates()))
		new(server).Restore(s.Save(start, now), clock)
	})
}
