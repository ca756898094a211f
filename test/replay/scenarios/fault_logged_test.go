//go:build unix

package scenarios

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// This is the timetable of the batches that record the applications' logs.
const (
	loggedBegin minute = 7.6 // the last service has then kept up for 5 min, and is expected to run
	loggedAsked minute = 11.8
)

func loggedCluster(libraries ...string) cluster {
	return cluster{
		brokers: 2, secured: true, startInterval: 1100 * time.Millisecond,
		properties: map[string]string{
			"broker.session.timeout.ms": "60000", "min.insync.replicas": "1", "group.min.session.timeout.ms": "6000",
			"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
			"group.initial.rebalance.delay.ms": "3000", "offsets.topic.num.partitions": "4",
		},
		prepare: func(s *reproduction) {
			s.place(kafka.OffsetsTopic, slices.Repeat([]int32{witness}, 4), "cleanup.policy", "compact")
			for _, library := range libraries { // installing them later would delay the timetable
				s.program(library)
			}
		},
	}
}

// everyService lists the libraries and frameworks of the client-logs batch.
var everyService = []string{java, kafkaStreams, librdkafka, kafkaPython, aiokafka, kafkaJS, franzGo, sarama, kafkaGo}

// loggedFault is a fault that is injected into the service of each of some libraries.
type loggedFault struct {
	name      string
	libraries []string
	truth     score.Truth
	// play deploys the service, calls injectFault, and injects the fault.
	play func(*service, *traffic)
	// silent lists the libraries that turned out to log nothing about the fault by default.
	silent []string
	// dumps is set if a thread dump is taken before the question.
	dumps bool
}

// shown marks the truth of a fault that should leave a line in the application's log, or a telling stack.
func shown(t score.Truth) score.Truth {
	t.ClientShows = true
	return t
}

func placedIn(t score.Truth, places ...string) score.Truth {
	t.Places = places
	return t
}

// inDatabase returns the play function of a fault that begins in the database.
func inDatabase(b behavior, settings ...string) func(*service, *traffic) {
	return func(v *service, _ *traffic) {
		v.deploy(settings...)
		v.injectFault()
		v.database.set(b)
	}
}

// inDeployment returns the play function of a deployment with wrong settings.
func inDeployment(settings ...string) func(*service, *traffic) {
	return func(v *service, _ *traffic) {
		v.deploy()
		v.injectFault()
		v.redeploy(settings...)
	}
}

var pausesOne = behavior{response: "pause", onlyPartition: "1"}

func loggedFaults() []loggedFault {
	// A service that exits is restarted, and is then a member for a while.
	failing := withChurn("stuck", "noConsumers", "crashLoop", "rebalanceStorm", "memberTimeouts", "fallingBehind", "behind",
		"cause/crashed", "cause/membersRestart", "cause/membersRejoin", "cause/sessionTimeout", "rebalance/classicRebalance")
	gone := withChurn("stuck", "noConsumers")
	exiting := slices.Concat(gone, because("crashed"))
	paused := halts("the application pauses one partition", because("partitionPaused"), "stuck")
	noisy := []string{java, librdkafka, franzGo}
	return []loggedFault{
		{name: "malformed", libraries: everyService, play: sendMalformed,
			truth: shown(halts("a message is not JSON", poisoned, append(slices.Clip(failing), "cause/application")...))},
		{name: "database-refuses", libraries: []string{java, librdkafka, kafkaPython, kafkaJS, franzGo, sarama, kafkaGo},
			play: inDatabase(behavior{isDown: true}), truth: shown(halts("the database closes every connection", because("application"), failing...))},
		{name: "database-hangs", libraries: []string{java, kafkaStreams, librdkafka, kafkaPython, franzGo, sarama, kafkaGo},
			play: inDatabase(behavior{delay: time.Hour}), dumps: true,
			truth: shown(halts("the database never responds", because("application"), "stuck"))},
		{name: "database-slow", libraries: []string{java, franzGo}, dumps: true, play: slowDatabase,
			truth: shown(slows("the database becomes slow", because("processingSlowed")))},
		{name: "polls-late", libraries: []string{java, librdkafka, kafkaPython, aiokafka}, silent: []string{aiokafka},
			play:  inDatabase(behavior{delay: 28 * time.Second}, "POLL_INTERVAL_MS", "20000", "SESSION_TIMEOUT_MS", "15000"),
			truth: shown(halts("a message takes longer than the poll interval", because("slowProcessing"), failing...))},
		{name: "polls-late-consumer", libraries: []string{java},
			play:  inDatabase(behavior{delay: 28 * time.Second}, "POLL_INTERVAL_MS", "20000", "GROUP_PROTOCOL", "consumer"),
			truth: shown(halts("a message takes longer than the poll interval (KIP-848)", because("slowProcessing"), failing...))},
		{name: "commit-rejected", libraries: []string{java, librdkafka, kafkaPython, franzGo}, play: inDatabase(behavior{response: "annotate"}),
			truth: shown(halts("the commits have too much metadata", because("commitsFail"), "stuck"))},
		{name: "session-refused", libraries: []string{java, librdkafka, aiokafka, kafkaJS, franzGo, sarama, kafkaGo},
			play:  inDeployment("SESSION_TIMEOUT_MS", "4000"),
			truth: shown(halts("a deployment sets a session timeout that the brokers refuse", because("joinRefused"), exiting...))},
		{name: "wrong-password", libraries: []string{java, librdkafka, kafkaPython, kafkaJS, franzGo, sarama, kafkaGo}, play: mistypePassword, silent: []string{franzGo},
			truth: shown(halts("a deployment has a wrong password", because("securityFailure"), exiting...))},
		{name: "tls-mismatch", libraries: []string{librdkafka, kafkaJS, franzGo}, play: inDeployment("TLS", "1"), silent: []string{franzGo},
			truth: shown(halts("a deployment uses TLS on a plaintext listener", because("securityFailure"), exiting...))},
		{name: "variable-missing", libraries: []string{java, librdkafka, kafkaJS, franzGo}, play: inDeployment("DATABASE_URL", ""),
			truth: shown(halts("a deployment crashes at startup", because("crashed"), gone...))},
		{name: "thread-dies", libraries: []string{java}, play: inDatabase(behavior{response: "abort"}), dumps: true,
			truth: shown(halts("an uncaught exception ends the consumer's thread", because("crashed"), "stuck", "cause/memberStopped"))},
		{name: "network-cut", libraries: []string{java, librdkafka, kafkaPython, aiokafka, kafkaJS, franzGo, sarama, kafkaGo}, play: cutNetwork,
			truth: shown(placedIn(halts("the service loses its network", because("brokerUnreachable"), exiting...), score.Network))},
		{name: "leader-cut", libraries: []string{java, librdkafka}, play: cutOneLeader,
			truth: shown(placedIn(halts("the service cannot reach one broker", because("brokerUnreachable"), "stuck"), score.Network))},
		{name: "codec-missing", libraries: []string{kafkaJS, kafkaPython, aiokafka}, play: compressWithLZ4,
			truth: shown(placedIn(halts("the producer switches to LZ4", because("unsupportedCodec"), failing...), inTrafficAndApplication...))},
		{name: "too-large", libraries: []string{librdkafka, franzGo, sarama}, play: sendOversized,
			truth: shown(placedIn(halts("a message is larger than the client accepts", because("oversizedBatch"), withChurn("stuck", "cause/badRecord")...),
				inTrafficAndApplication...))},
		{name: "no-reset", libraries: []string{java, librdkafka}, play: deleteNextMessages,
			truth: shown(placedIn(halts("the next offset is deleted, and the client has no reset policy", because("offsetNotReset"),
				withChurn("stuck", "messagesLost", "offsetOutOfRange", "cause/recordsDeleted")...), inClusterAndApplication...))},
		{name: "bad-checksum", libraries: []string{java, franzGo}, play: corruptNextMessage,
			truth: shown(placedIn(halts("a batch is corrupt on the leader's disk", because("fetchErrors"), withChurn("stuck")...), score.Cluster))},
		{name: "read-denied", libraries: []string{java, librdkafka}, play: revokeRead,
			truth: shown(placedIn(halts("the user loses READ on the topic", because("accessRevoked", "accessDenied"),
				withChurn("stuck", "noConsumers", "partitionsUnassigned")...), score.Cluster))},
		{name: "renamed", libraries: []string{java}, play: inDeployment("GROUP", "renamed-v2"),
			truth: shown(halts("a deployment changes the group ID", because("groupIdChanged"), gone...))},
		{name: "seeks-past", libraries: []string{java}, play: seekPastBacklog,
			truth: score.Truth{Fault: "the consumer seeks past its backlog", Causes: []string{"offsetsJumped"}, Symptoms: []string{"behind", "fallingBehind", joined}}},

		// These are the twins of the faults above, and leave no line unless the library logs a pause.
		{name: "pauses", libraries: noisy, play: inDatabase(pausesOne), dumps: true, truth: paused},
		{name: "pauses", libraries: []string{kafkaJS}, play: inDatabase(pausesOne), truth: shown(paused)},
		{name: "skips-commits", libraries: []string{java, franzGo}, play: inDatabase(behavior{response: "skip-commit"}), dumps: true,
			truth: halts("the application keeps processing, but stops committing", because("commitsFail"), "stuck")},
		{name: "is-killed", libraries: []string{java, librdkafka}, play: stopWith(syscall.SIGKILL),
			truth: halts("the only member is killed", because("memberStopped"), gone...)},
		{name: "is-stopped", libraries: []string{java, librdkafka}, play: stopWith(syscall.SIGTERM),
			truth: halts("the application is scaled to zero", because("stopped"), gone...)},

		// These are the decoys.
		{name: "noisy", libraries: noisy, dumps: true, truth: score.Truth{LogsErrors: true}, play: func(v *service, _ *traffic) {
			v.database.set(behavior{ratesFail: true})
			v.deploy()
		}},
		{name: "old-error", libraries: noisy, truth: paused, play: func(v *service, _ *traffic) {
			v.deploy()
			v.at(4)
			v.database.set(behavior{isDown: true})
			v.at(4.4)
			v.database.set(behavior{})
			v.injectFault()
			v.database.set(pausesOne)
		}},
		{name: "unrelated-error", libraries: noisy, truth: paused, play: inDatabase(behavior{response: "pause", onlyPartition: "1", ratesFail: true})},
	}
}

// basicFaults returns the faults that any service supports, for some frameworks.
func basicFaults(frameworks ...string) (faults []loggedFault) {
	names := []string{"malformed", "database-refuses", "database-hangs", "session-refused", "wrong-password", "variable-missing", "network-cut"}
	for _, f := range loggedFaults() {
		if slices.Contains(names, f.name) {
			f.libraries, f.silent = frameworks, nil
			faults = append(faults, f)
		}
	}
	return faults
}

// springServiceFaults returns the basic faults for the Spring service, which reads the database's address only in its listener.
func springServiceFaults() []loggedFault {
	all := basicFaults(springKafka)
	all[slices.IndexFunc(all, func(f loggedFault) bool { return f.name == "variable-missing" })].truth =
		shown(halts("a deployment's handler fails on every message", because("application"), withChurn("stuck")...))
	return all
}

// loggedScenarios returns a scenario for each fault and library.
func loggedScenarios(batch string, faults []loggedFault) (all []scenario) {
	for _, f := range faults {
		if f.truth.Places == nil {
			f.truth.Places = []string{score.Application}
		}
		for _, library := range f.libraries {
			name := f.name + "." + library
			truth := f.truth
			truth.ClientShows = truth.ClientShows && !slices.Contains(f.silent, library)
			all = append(all, scenario{name: name, batch: batch, client: library, truth: truth, play: func(s *reproduction) {
				s.setGroup(fmt.Sprintf("%s-%s", f.name, library))
				f.run(&cell{reproduction: s, client: client{library, "classic"}, begins: loggedBegin + minute(s.position%16)/40})
			}})
		}
	}
	return all
}

func (f *loggedFault) run(c *cell) {
	brokers := map[bool][]int32{false: {witness, witness}, true: {witness, cutOff}}[f.name == "leader-cut"]
	in := c.writeTo(c.place(fmt.Sprint("orders", c.position), brokers, "max.message.bytes", "5000000"), 0)
	in.change(func() { in.counts, in.value = []int{1, 1}, []byte(`{"id":1}`) })
	v := &service{cell: c, program: c.program(c.lib), database: newDatabase(c.t), topic: in.topic}
	v.settings = map[string]string{"BOOTSTRAP": c.Address(witness), "GROUP": c.group, "TOPIC": in.topic, "DATABASE_URL": v.database.url}
	c.t.Cleanup(func() { v.halt(syscall.SIGKILL) })
	f.play(v, in)
	if c.at(loggedAsked - 0.4 + minute(c.position%8)/40); f.dumps {
		v.dumpThreads()
	}
	c.at(loggedAsked)
	v.save()
	assert.Positive(c.t, c.committed(), "the service has never worked")
}

func sendMalformed(v *service, in *traffic) {
	v.deploy()
	v.injectFault()
	v.must(v.newClient().ProduceSync(v.t.Context(), &kgo.Record{Topic: in.topic, Partition: 1, Value: []byte("<order/>")}).FirstErr())
}

func slowDatabase(v *service, in *traffic) {
	in.change(func() { in.counts = []int{3, 3} })
	inDatabase(behavior{delay: 1400 * time.Millisecond})(v, in)
}

// authenticated returns the settings for the SASL listener, as a new user.
func (v *service) authenticated() []string {
	v.authenticate(v.topic)
	return []string{"BOOTSTRAP", v.seeds[0], "SASL_USER", v.user, "SASL_PASSWORD", v.user}
}

func mistypePassword(v *service, _ *traffic) {
	v.deploy(v.authenticated()...)
	v.injectFault()
	v.redeploy("SASL_PASSWORD", "mistyped")
}

func revokeRead(v *service, _ *traffic) {
	v.deploy(v.authenticated()...)
	v.createACLs(mayRead("analytics").Topics(v.topic)) // a topic without any ACL is open to everyone
	v.injectFault()
	v.deleteACLs(mayRead(v.user).Topics(v.topic))
}

func cutNetwork(v *service, _ *traffic) {
	v.deploy("BOOTSTRAP", v.network.blocked.seeds()[0])
	v.at(loggedBegin)
	v.begin()
	v.together("cut", func() {
		for _, p := range v.network.blocked.proxies {
			p.Reset()
		}
	})
}

func cutOneLeader(v *service, _ *traffic) {
	v.deploy("BOOTSTRAP", v.network.remote.seeds()[0])
	v.at(loggedBegin)
	v.beginIn(v.topic, 1)
	v.together("cut one", func() { v.network.remote.proxies[cutOff-1].Reset() })
}

func compressWithLZ4(v *service, in *traffic) {
	v.deploy()
	compressing := v.newClient(kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	v.injectFault()
	in.change(func() { in.client, in.value = compressing, padded(500) })
}

// padded returns a valid message that compresses well.
func padded(size int) []byte { return append([]byte(`{"id":1}`), bytes.Repeat([]byte(" "), size)...) }

func sendOversized(v *service, in *traffic) {
	v.deploy("MAX_RESPONSE_BYTES", "1100000")
	v.injectFault()
	large := &kgo.Record{Topic: in.topic, Partition: 1, Value: padded(2 << 20)}
	v.must(v.newClient(kgo.ProducerBatchMaxBytes(4<<20)).ProduceSync(v.t.Context(), large).FirstErr())
}

// duringDeployment injects a fault while messages wait for the service's next process.
func (v *service) duringDeployment(inject func(), settings ...string) {
	v.deploy(settings...)
	v.injectFault()
	v.halt(syscall.SIGTERM)
	time.Sleep(12 * time.Second)
	inject()
	v.deploy()
}

func deleteNextMessages(v *service, _ *traffic) {
	v.duringDeployment(func() {
		ends, err := v.Admin().ListEndOffsets(v.t.Context(), v.topic)
		v.must(err)
		deleted, err := v.Admin().DeleteRecords(v.t.Context(), kadm.OffsetsList{{Topic: v.topic, Partition: 1, At: ends[v.topic][1].Offset}}.Offsets())
		v.must(cmp.Or(err, deleted.Error()))
		v.settings["OFFSET_RESET"] = "none"
	})
}

func corruptNextMessage(v *service, _ *traffic) {
	v.duringDeployment(func() {
		r := report{v.cell}
		path := r.firstSegment(witness, v.topic, 1, ".log")
		segment, err := os.ReadFile(path)
		v.must(err)
		const value = `{"id":1}`
		older := bytes.LastIndex(segment[:bytes.LastIndex(segment, []byte(value))], []byte(value)) // the recorder has read it
		copy(segment[older:], `{"id":2}`)
		r.overwrite(path, segment[:older+len(value)])
		for err == nil {
			_, segment, err = recordbatch.Split(segment)
		}
		require.ErrorIs(v.t, err, recordbatch.ErrCorrupt)
		v.watcher.NoteCorrupt(v.topic, 1, int64(binary.BigEndian.Uint64(segment)))
	})
}

func seekPastBacklog(v *service, in *traffic) {
	in.change(func() { in.counts = []int{0, 0} })
	backlog := make([]*kgo.Record, 1400)
	for i := range backlog {
		backlog[i] = &kgo.Record{Topic: in.topic, Value: padded(0)}
	}
	v.must(v.newClient().ProduceSync(v.t.Context(), backlog...).FirstErr())
	in.change(func() { in.counts = []int{1, 0} })
	v.database.set(behavior{delay: 500 * time.Millisecond})
	v.deploy()
	v.injectFault()
	v.database.set(behavior{response: "seek-to-end"})
	time.Sleep(2 * time.Second)
	v.database.set(behavior{})
}

func stopWith(signal os.Signal) func(*service, *traffic) {
	return func(v *service, _ *traffic) {
		v.deploy()
		v.injectFault()
		v.halt(signal)
	}
}
