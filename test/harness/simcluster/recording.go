package simcluster

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"regexp"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// Recording is a parsed recording. It is safe for concurrent use. Times are Unix milliseconds.
type Recording struct {
	// Manifest is the content of ManifestFile.
	Manifest []byte
	// ServerLogs holds, in the order of Brokers, what each broker's group coordinator and authorizer logged. With readings, it also
	// holds the broker's warnings and errors, and its starts and stops.
	ServerLogs [][]byte
	// ClientLogs holds the files of the archive that ClientLogsOf names, by name.
	ClientLogs map[string][]byte

	timelines map[Subject][]*state
	names     map[Subject][]string // by the Subject with an empty name
	messages  map[string][]message // by PartitionName
	headers   map[string][]header  // by PartitionName
	logs      map[string][]batch   // by TOPIC-PARTITION
	brokers   map[string]int32     // by address
	listeners map[string]int32     // the brokers and controllers by each address that has a Listener

	registrations []registrationChange // oldest first

	// health caches HealthAt by time. Every finding of every replay is compared with the same instants.
	health *sync.Map
}

// state is a Fact whose value is decoded on first use.
type state struct {
	at      int64
	broker  int32
	value   json.RawMessage
	decode  sync.Once
	decoded any
}

type message struct{ offset, timestamp int64 }

type header struct {
	recordbatch.Header
	isCorrupt bool
}

type batch struct {
	at, next int64 // when the batch was written, and the offset after it
	epoch    int32
	bytes    []byte
}

// Open reads a recording.
func Open(path string) (*Recording, error) {
	archive, err := openArchive(path)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	r := &Recording{
		timelines: make(map[Subject][]*state), names: make(map[Subject][]string), messages: make(map[string][]message),
		logs: make(map[string][]batch), brokers: make(map[string]int32), headers: make(map[string][]header),
		listeners: make(map[string]int32), health: new(sync.Map),
	}
	for _, f := range archive.File {
		content, err := fs.ReadFile(archive, f.Name)
		switch {
		case err != nil:
		case f.Name == ManifestFile:
			r.Manifest = content
		case strings.HasPrefix(f.Name, ServerLogPrefix):
			r.ServerLogs = append(r.ServerLogs, content)
		case f.Name == FactsFile:
			err = r.readFacts(content)
		case f.Name == MessagesFile:
			err = r.readMessages(content)
		default:
			r.logs[strings.TrimSuffix(f.Name, ".log")], err = readLog(content)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", path, f.Name, err)
		}
	}
	if r.registrations, err = readRegistrations(r.logs[metadataLog]); err != nil {
		return nil, fmt.Errorf("%s: the metadata log: %w", path, err)
	}
	return r, r.readClientLogs(ClientLogsOf(path))
}

func openArchive(path string) (*zip.ReadCloser, error) {
	archive, err := zip.OpenReader(path)
	if err == nil {
		archive.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor())
	}
	return archive, err
}

func (r *Recording) readClientLogs(path string) error {
	archive, err := openArchive(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer archive.Close()
	r.ClientLogs = make(map[string][]byte)
	for _, f := range archive.File {
		if r.ClientLogs[f.Name], err = fs.ReadFile(archive, f.Name); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

func (r *Recording) readFacts(content []byte) error {
	// kmsg cannot parse the name that it prints for the type of a plugin's config, which is the zero value.
	for line := range bytes.Lines(bytes.ReplaceAll(content, []byte(`"ConfigType":"UNKNOWN",`), nil)) {
		var f Fact
		if err := json.Unmarshal(line, &f); err != nil {
			return err
		}
		s := f.Subject
		if followsLeader(f.API) && f.Name != "" {
			s.Broker = anyBroker
		}
		if kind := (Subject{API: s.API, Broker: s.Broker}); r.timelines[s] == nil && s.Name != "" {
			r.names[kind] = append(r.names[kind], s.Name)
		}
		r.timelines[s] = append(r.timelines[s], &state{at: f.At, broker: f.Broker, value: f.Value})
		if f.API == Listeners {
			r.listeners[f.Name] = f.Broker
		}
		if f.API == kmsg.Metadata && f.Name == "" {
			m, _ := valueAt[kmsg.MetadataResponse](r, f.Subject, f.At)
			for _, b := range m.Brokers {
				r.brokers[fmt.Sprint(b.Host, ":", b.Port)] = b.NodeID
			}
		}
	}
	for s, timeline := range r.timelines {
		if s.Broker == anyBroker {
			r.timelines[s] = merge(timeline)
		}
	}
	if len(r.brokers) == 0 {
		return errors.New("no broker was recorded")
	}
	return nil
}

// anyBroker replaces the broker of a Subject that moves with a partition's leader or a group's coordinator. The recorder
// does not see a broker while it restarts, so what that broker said last would be outdated afterward.
const anyBroker = -1

func followsLeader(api kmsg.Key) bool {
	return slices.Contains([]kmsg.Key{
		kmsg.ListOffsets, kmsg.DescribeProducers, kmsg.ListGroups, kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe,
		kmsg.ShareGroupDescribe, kmsg.StreamsGroupDescribe, kmsg.OffsetFetch, kmsg.DescribeShareGroupOffsets,
	}, api)
}

// coordinatorMoved matches COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE and NOT_COORDINATOR.
var coordinatorMoved = regexp.MustCompile(`"ErrorCode":1[456]\b`)

// merge combines all brokers' facts about one subject. It omits those that only say that the subject has moved.
func merge(facts []*state) (merged []*state) {
	facts = slices.DeleteFunc(facts, func(s *state) bool { return coordinatorMoved.Match(s.value) })
	slices.SortStableFunc(facts, func(a, b *state) int { return cmp.Compare(a.at, b.at) })
	for i, s := range facts {
		if s.value == nil {
			next := slices.IndexFunc(facts[i:], func(s *state) bool { return s.value != nil })
			movesLater := next >= 0 && facts[i+next].broker != s.broker
			hasMoved := len(merged) > 0 && merged[len(merged)-1].broker != s.broker
			if movesLater || hasMoved {
				continue
			}
		}
		merged = append(merged, s)
	}
	return merged
}

func (r *Recording) readMessages(content []byte) error {
	var all map[string]Messages
	err := json.Unmarshal(content, &all)
	for name, m := range all {
		var last message
		for i := range m.Offsets {
			last = message{last.offset + m.Offsets[i], last.timestamp + m.Timestamps[i]}
			r.messages[name] = append(r.messages[name], last)
		}
		var base kafka.Offset
		for i, b := 0, m.Batches; b != nil && i < len(b.Offsets); i++ {
			base += kafka.Offset(b.Offsets[i])
			r.headers[name] = append(r.headers[name], header{recordbatch.Header{
				BaseOffset: base, Size: int(b.Sizes[i]), Attributes: recordbatch.Attributes(b.Attributes[i]),
				LastOffsetDelta: int32(b.Counts[i] - 1), ProducerID: b.ProducerIDs[i], Count: int32(b.Counts[i]),
			}, slices.Contains(m.Corrupt, int64(base))})
		}
	}
	return err
}

func readLog(rest []byte) (log []batch, err error) {
	for at := int64(0); len(rest) > 0; {
		b, after, err := recordbatch.Split(rest)
		if err != nil {
			return nil, err
		}
		at = max(at, b.MaxTimestamp) // log order is more reliable than clocks
		log, rest = append(log, batch{at, int64(b.NextOffset()), int32(b.LeaderEpoch), rest[:len(rest)-len(after)]}), after
	}
	return log, nil
}

// Start returns when every broker had first been recorded.
func (r *Recording) Start() time.Time {
	var start int64
	for _, id := range r.brokers {
		start = max(start, r.timelines[Subject{kmsg.DescribeCluster, id, ""}][0].at)
	}
	return time.UnixMilli(start)
}

// End returns the time of the last recorded change.
func (r *Recording) End() time.Time {
	var end int64
	for _, timeline := range r.timelines {
		end = max(end, timeline[len(timeline)-1].at)
	}
	return time.UnixMilli(end)
}

// indexAt returns the number of a subject's facts up to the given time.
func (r *Recording) indexAt(s Subject, at int64) int {
	timeline := r.timelines[s]
	return sort.Search(len(timeline), func(i int) bool { return timeline[i].at > at })
}

// valueAt returns the value of a subject at the given time. The caller must not modify the slices in it.
func valueAt[T any](r *Recording, s Subject, at int64) (value T, exists bool) {
	i := r.indexAt(s, at)
	if i == 0 || r.timelines[s][i-1].value == nil {
		return value, false
	}
	found := r.timelines[s][i-1]
	found.decode.Do(func() {
		if err := json.Unmarshal(found.value, &value); err != nil {
			panic(fmt.Sprintf("the recorded value of %v is not a %T: %v", s, value, err))
		}
		found.decoded = value
	})
	return found.decoded.(T), true
}

// offsetsAt returns a partition's offsets, if some broker serves it. Between two polls, the end
// advances with the messages' timestamps, because a commit must never seem to be ahead of it.
func (r *Recording) offsetsAt(partition string, at int64) (o Offsets, leads bool) {
	s := Subject{kmsg.ListOffsets, anyBroker, partition}
	o, leads = valueAt[Offsets](r, s, at)
	next := o
	if i := r.indexAt(s, at); leads && i < len(r.timelines[s]) {
		next, _ = valueAt[Offsets](r, s, r.timelines[s][i].at)
	}
	end := o.End
	for _, m := range r.messagesFrom(partition, o.End) {
		if m.offset >= next.End || m.timestamp > at {
			break
		}
		end = m.offset + 1
	}
	if o.Stable == o.End {
		o.Stable = max(o.Stable, min(end, next.Stable))
	}
	o.End = end
	return o, leads
}

func (r *Recording) messagesFrom(partition string, offset int64) []message {
	all := r.messages[partition]
	return all[sort.Search(len(all), func(i int) bool { return all[i].offset >= offset }):]
}

// written returns the batches of a log up to the given time, and when the next one is written.
func (r *Recording) written(log string, at int64) (batches []batch, nextAt int64) {
	all := r.logs[log]
	n := sort.Search(len(all), func(i int) bool { return all[i].at > at })
	if n == len(all) {
		return all, math.MaxInt64
	}
	return all[:n], all[n].at
}

// StatusTopics returns the Kafka Connect status topics whose records were recorded.
func (r *Recording) StatusTopics() (topics []string) {
	for name := range r.logs {
		if topic := name[:strings.LastIndexByte(name, '-')]; IsStatusTopic(topic) && !slices.Contains(topics, topic) {
			topics = append(topics, topic)
		}
	}
	return topics
}
