//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// judged is a group for which predictions are compared with the actual outcome.
type judged struct {
	id     string
	form   string // the kind of clients, as a label in the score
	kind   groups.Type
	topics []string
	// members is the number of members started.
	members int
	app     *realkafka.StreamsMember // set for a Kafka Streams application
}

// ended reports whether the group's Kafka Streams application has stopped with an exception.
func (g *judged) ended() (bool, error) {
	if g.app == nil {
		return false, nil
	}
	state, err := g.app.State()
	return state == "ERROR" || state == "PENDING_ERROR", err
}

// populate creates topics, and groups of every type that subscribe to some of them.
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
				return fmt.Errorf("%s: %v, last heartbeat: %v", g.id, shown, j.autoMembers.problem(g.id))
			}
		}
		return nil
	})
	j.quiet()
}

// shuffled returns the broker IDs in random order.
func (j *judge) shuffled() []int32 {
	all := slices.Clone(j.brokers)
	j.random.Shuffle(len(all), func(a, b int) { all[a], all[b] = all[b], all[a] })
	return all
}

// pair returns two random brokers.
func (j *judge) pair() []int32 { return j.shuffled()[:2] }

// some returns the names of one to three random existing topics, and occasionally the name of a nonexistent topic.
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

// beat starts groups of heartbeat-only members, which are cheap enough to run in large numbers.
func (j *judge) beat() {
	var members []*autoMember
	for i := range 10 {
		form := []string{"uniform", "range", "share", "streams", "uniform"}[i%5]
		kind := map[string]groups.Type{"uniform": groups.Consumer, "range": groups.Consumer, "share": groups.Share, "streams": groups.Streams}[form]
		if kind != groups.Consumer && j.is("4.0") {
			continue
		}
		g := j.add(form, kind, j.some())
		for m := range 1 + j.random.IntN(4) {
			p := &autoMember{kind: kind, id: g.id, topics: g.topics}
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
		members = append(members, &autoMember{kind: g.kind, id: g.id, expression: "la.*|t-0|t-1-.*"})
		g.members++
	}
	j.autoMembers = j.beatAll(j.t, members)
}

// clients is the configuration of a group's members.
type clients struct {
	form          string
	kind          groups.Type
	settings      []string // alternating names and values
	racks, static bool
	join          []string // the join command; nil means "start" with random topics
}

// pattern is a subscription regex that matches two of the initial topics, and the topics created by "create-matched"
// plans.
const pattern = "^t-1.*"

// kept is a topic that no plan deletes. It is needed because a classic librdkafka client with no remaining topics
// leaves its group, and then no longer appears in any record.
const kept = "t-1-kept"

// pollingInterval is the max.poll.interval.ms of the Java clients.
const pollingInterval = 8 * time.Second

// javaGroups starts groups of Kafka's Java clients, all in one JVM.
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
			tell := j.commander(machine, client)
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
			return j.commander(m)
		})
	}
}

// start creates a new group and makes two members join it.
func (j *judge) start(c clients, newMember func(group, client string) (tell func(...string))) {
	if c.join == nil {
		c.join = append([]string{"start"}, j.some()...)
	}
	g := j.add(c.form, c.kind, c.join[1:])
	for ; g.members < 2; g.members++ {
		client := fmt.Sprintf("%s-%d", g.id, g.members)
		tell := newMember(g.id, client)
		// Clients must notice a change sooner than the judge stops waiting for the next rebalance.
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

// commander returns a function that sends commands to p, prefixing each with the words in first.
func (j *judge) commander(p *jvm.Process, first ...string) func(...string) {
	return func(words ...string) {
		_, err := p.Ask(slices.Concat(first, words)...)
		require.NoError(j.t, err)
	}
}

// applications starts stateful Kafka Streams applications, each with its own source topic.
func (j *judge) applications() {
	j.create(j.t, "out", []int32{1, 2})
	for _, protocol := range []string{"classic", "streams"} {
		if protocol == "streams" && j.Version() < "4.2" {
			continue // the early-access 4.1 client leaves and rejoins spontaneously
		}
		source := "source-of-" + protocol
		j.create(j.t, source, j.pair(), j.pair())
		g := j.add("application, "+protocol+" protocol", map[string]groups.Type{"classic": groups.Classic, "streams": groups.Streams}[protocol], []string{source})
		app, err := j.NewStreamsMember(j.t.Context(), g.id, g.id+"-client")
		require.NoError(j.t, errors.Join(err, app.Set("group.protocol", protocol), app.Set("poll.ms", "500"), app.Start(realkafka.Count, "out", source)))
		g.app, g.members = app, 1
	}
}

// connectWorker starts a Kafka Connect group with one worker and one connector.
func (j *judge) connectWorker() {
	g := j.add("Kafka Connect", groups.Classic, nil)
	g.members = 1
	ports, err := realkafka.FreePorts(1)
	require.NoError(j.t, err)
	worker, err := j.StartMember(j.t.Context(), "ConnectWorker", g.id, g.id+"-worker", fmt.Sprint(ports[0]))
	require.NoError(j.t, err)
	tell := j.commander(worker)
	tell("set", "session.timeout.ms", "60000")
	tell("set", "plugin.discovery", "service_load") // scanning all jars is slow
	tell("start")
	eventually(j.t, "the worker accepts a connector", func() error {
		_, err := worker.Ask("connector", "idle", "2")
		return err
	})
	eventually(j.t, "the connector's tasks are running", func() error {
		if n, err := worker.Ask("running", "idle"); n != "2" {
			return errors.Join(err, fmt.Errorf("running: %q", n))
		}
		return nil
	})
}
