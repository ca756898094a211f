//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/realkafka"
)

// judged is a group that the judge watches.
type judged struct {
	id     string
	form   string // which clients it has, for who counts
	kind   groups.Type
	topics []string
	// members are those that were started.
	members int
	app     *realkafka.StreamsMember // of an application of Kafka Streams
}

// ended reports whether an application has stopped with an exception.
func (g *judged) ended() (bool, error) {
	if g.app == nil {
		return false, nil
	}
	state, err := g.app.State()
	return state == "ERROR" || state == "PENDING_ERROR", err
}

// populate makes topics, and groups of all types that read some of them.
func (j *judge) populate() {
	for i := range 8 {
		name := fmt.Sprintf("t-%d", i)
		var partitions [][]int32
		for range 1 + j.random.IntN(4) {
			partitions = append(partitions, j.pair())
		}
		j.create(j.t, name, partitions...)
		j.topics = append(j.topics, name)
	}
	j.create(j.t, "unread", []int32{1, 3}, []int32{2, 1})
	j.create(j.t, kept, j.pair())
	j.waited = []string{"late"}
	j.beat()
	j.javaGroups()
	j.applications()
	j.librdkafka()
	j.connectWorker()
	eventually(j.t, "every group has members and topics", func() error {
		for _, g := range j.groups {
			shown, ok := j.all.View().Group(g.id)
			// Streams groups are not ready while a topic is missing.
			if !ok || len(shown.Members) != g.members || len(shown.SubscribedTopics) == 0 && len(g.topics) > 0 || shown.State != groups.Stable && shown.State != groups.NotReady {
				return fmt.Errorf("%s: %v, last heartbeat: %v", g.id, shown, j.pulses.problem(g.id))
			}
		}
		return nil
	})
	j.quiet()
}

// shuffled are the brokers in an order of the seed.
func (j *judge) shuffled() []int32 {
	all := slices.Clone(j.brokers)
	j.random.Shuffle(len(all), func(a, b int) { all[a], all[b] = all[b], all[a] })
	return all
}

// pair are two brokers.
func (j *judge) pair() []int32 { return j.shuffled()[:2] }

// some are one to three topics that exist, and at times one that does not.
func (j *judge) some() (topics []string) {
	for _, n := range j.random.Perm(len(j.topics))[:1+j.random.IntN(3)] {
		topics = append(topics, j.topics[n])
	}
	if j.random.IntN(5) == 0 {
		topics = append(topics, "late")
	}
	return topics
}

func (j *judge) add(form string, kind groups.Type, topics []string) *judged {
	g := &judged{id: fmt.Sprintf("group-%d", len(j.groups)), form: form, kind: kind, topics: topics}
	j.groups = append(j.groups, g)
	return g
}

// beat has groups of members that only heartbeat, of which there can be many.
func (j *judge) beat() {
	var members []*pulse
	for i := range 10 {
		form := []string{"uniform", "range", "share", "streams", "uniform"}[i%5]
		kind := map[string]groups.Type{"uniform": groups.Consumer, "range": groups.Consumer, "share": groups.Share, "streams": groups.Streams}[form]
		if kind != groups.Consumer && j.is("4.0") {
			continue
		}
		g := j.add(form, kind, j.some())
		for m := range 1 + j.random.IntN(4) {
			p := &pulse{kind: kind, id: g.id, topics: g.topics}
			if kind == groups.Consumer {
				p.assignor, p.rack = form, []string{"", "rack-1"}[j.random.IntN(2)]
				if i%3 == 0 {
					p.instance = fmt.Sprintf("%s-%d", g.id, m)
				}
			}
			members = append(members, p)
			g.members++
		}
	}
	if !j.is("4.0") {
		g := j.add("regular expression", groups.Consumer, []string{"t-0"})
		members = append(members, &pulse{kind: g.kind, id: g.id, expression: "la.*|t-0|t-1-.*"})
		g.members++
	}
	j.pulses = j.beatAll(j.t, members)
}

// clients are the members of a group, as they are configured.
type clients struct {
	form          string
	kind          groups.Type
	settings      []string // names and values
	racks, static bool
	join          []string // the request, unless it is to start with some topics
}

// pattern matches two topics of the beginning, and those of the plans create-matched.
const pattern = "^t-1.*"

// kept is a topic that no plan deletes. Without any topic a classic client of librdkafka leaves its
// group, and then no record tells of it.
const kept = "t-1-kept"

// pollingInterval is the max.poll.interval.ms of Java's clients.
const pollingInterval = 8 * time.Second

// javaGroups are groups of Kafka's own clients, all in one virtual machine.
func (j *judge) javaGroups() {
	machine, err := j.StartMember(j.t.Context(), "GroupMembers", "many", "java")
	require.NoError(j.t, err)
	by := func(assignor string) []string {
		return []string{"partition.assignment.strategy", "org.apache.kafka.clients.consumer." + assignor + "Assignor"}
	}
	for _, c := range []clients{
		{form: "classic range", kind: groups.Classic, settings: by("Range")},
		{form: "classic range with racks", kind: groups.Classic, settings: by("Range"), racks: true},
		{form: "classic round robin, static", kind: groups.Classic, settings: by("RoundRobin"), static: true},
		{form: "classic cooperative", kind: groups.Classic, settings: by("CooperativeSticky")},
		{form: "classic with a pattern", kind: groups.Classic, join: []string{"match", pattern}},
		{form: "consumer of Java", kind: groups.Consumer, settings: []string{"group.protocol", "consumer"}},
		{form: "share of Java", kind: groups.Share, join: append([]string{"share"}, j.some()...)},
	} {
		if c.kind == groups.Share && j.is("4.0") {
			continue
		}
		c.settings = append(c.settings, "metadata.max.age.ms", "1000", "retry.backoff.ms", "400", "max.poll.interval.ms", fmt.Sprint(pollingInterval.Milliseconds()))
		j.start(c, func(group, client string) func(...string) {
			tell := j.teller(machine, client)
			tell("in", group)
			tell("idle")
			return tell
		})
	}
}

func (j *judge) librdkafka() {
	for _, c := range []clients{
		{form: "classic of librdkafka", kind: groups.Classic, join: append([]string{"start", kept}, j.some()...)},
		{form: "classic of librdkafka with racks", kind: groups.Classic, join: append([]string{"start", kept}, j.some()...), racks: true},
		{form: "classic of librdkafka with a pattern", kind: groups.Classic, join: []string{"start", pattern}},
		{form: "consumer of librdkafka", kind: groups.Consumer, settings: []string{"group.protocol", "consumer"}},
	} {
		j.start(c, func(group, client string) func(...string) {
			m, err := j.StartLibrdkafka(j.t.Context(), group, client)
			require.NoError(j.t, err)
			return j.teller(m)
		})
	}
}

// start has two members join a new group.
func (j *judge) start(c clients, newMember func(group, client string) (tell func(...string))) {
	if c.join == nil {
		c.join = append([]string{"start"}, j.some()...)
	}
	g := j.add(c.form, c.kind, c.join[1:])
	for ; g.members < 2; g.members++ {
		client := fmt.Sprintf("%s-%d", g.id, g.members)
		tell := newMember(g.id, client)
		// No client may take longer to notice something than the judge waits for the next rebalance.
		tell("set", "reconnect.backoff.max.ms", "500")
		if c.kind == groups.Classic {
			tell("set", "heartbeat.interval.ms", fmt.Sprint(heartbeat.Milliseconds()))
		}
		for pair := range slices.Chunk(c.settings, 2) {
			tell("set", pair[0], pair[1])
		}
		if c.racks {
			tell("set", "client.rack", j.rackBut())
		}
		if c.static {
			tell("set", "group.instance.id", client)
		}
		tell(c.join...)
	}
}

// teller sends requests to a program, each with the same first words.
func (j *judge) teller(p *jvm.Process, first ...string) func(...string) {
	return func(words ...string) {
		_, err := p.Ask(slices.Concat(first, words)...)
		require.NoError(j.t, err)
	}
}

// applications are those of Kafka Streams with a state, each with a source of its own.
func (j *judge) applications() {
	j.create(j.t, "out", []int32{1, 2})
	for _, protocol := range []string{"classic", "streams"} {
		if protocol == "streams" && j.Version() < "4.2" {
			continue // the early client of 4.1 leaves and joins by itself
		}
		source := "source-of-" + protocol
		j.create(j.t, source, j.pair(), j.pair())
		g := j.add("application, "+protocol+" protocol", map[string]groups.Type{"classic": groups.Classic, "streams": groups.Streams}[protocol], []string{source})
		app, err := j.NewStreamsMember(j.t.Context(), g.id, g.id+"-client")
		require.NoError(j.t, errors.Join(err, app.Set("group.protocol", protocol), app.Set("poll.ms", "500"), app.Start(realkafka.Count, "out", source)))
		g.app, g.members = app, 1
	}
}

// connectWorker is a group of Kafka Connect with a connector.
func (j *judge) connectWorker() {
	g := j.add("Kafka Connect", groups.Classic, nil)
	g.members = 1
	ports, err := realkafka.FreePorts(1)
	require.NoError(j.t, err)
	worker, err := j.StartMember(j.t.Context(), "ConnectWorker", g.id, g.id+"-worker", fmt.Sprint(ports[0]))
	require.NoError(j.t, err)
	tell := j.teller(worker)
	tell("set", "session.timeout.ms", "60000")
	tell("set", "plugin.discovery", "service_load") // to scan all jars takes long
	tell("start")
	eventually(j.t, "the worker takes a connector", func() error {
		_, err := worker.Ask("connector", "idle", "2")
		return err
	})
	eventually(j.t, "its tasks run", func() error {
		if n, err := worker.Ask("running", "idle"); n != "2" {
			return errors.Join(err, fmt.Errorf("%q do", n))
		}
		return nil
	})
}
