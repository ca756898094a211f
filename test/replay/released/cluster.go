package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/replay/simquorum"
	"github.com/kraftside/kraftside/topichash"
)

const (
	clusterID         = "Cnk3vNk7SpiiE2eSm0TUTg"
	offsetsPartitions = 2
)

// cluster is a simulated single-controller quorum, plus fake brokers that serve __consumer_offsets. Its methods do
// nothing after the first error, which is kept in err.
type cluster struct {
	quorum    *simquorum.Quorum
	addresses []string // of the controller
	listener  net.Listener
	bridges   sync.WaitGroup
	brokers   *kfake.Cluster
	client    *kgo.Client
	image     *image.MetadataImage // the current state of the metadata log
	err       error
}

func newCluster() (*cluster, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	c := &cluster{
		quorum:    simquorum.New(simquorum.Config{Controllers: 1, ClusterID: clusterID, FetchVersion: 18}),
		addresses: []string{l.Addr().String()}, listener: l, image: image.Empty(),
	}
	c.quorum.Elect(1, 0)
	c.quorum.Advertise(1, l.Addr().String())
	c.bridges.Go(c.accept)
	// kfake numbers its brokers from 0, and the scenario uses brokers 1 to 3.
	if c.brokers, err = kfake.NewCluster(kfake.NumBrokers(4), kfake.ClusterID(clusterID), kfake.SeedTopics(offsetsPartitions, kafka.OffsetsTopic)); err == nil {
		c.client, err = c.newClient()
	}
	if err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *cluster) newClient(o ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(o, kgo.SeedBrokers(c.brokers.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
}

func (c *cluster) close() {
	if c.client != nil {
		c.client.Close()
	}
	if c.brokers != nil {
		c.brokers.Close()
	}
	_ = c.listener.Close() // the listener is known to be open
	c.quorum.Close()
	c.bridges.Wait()
}

// accept proxies TCP connections from other processes to the in-memory controller.
func (c *cluster) accept() {
	for {
		process, err := c.listener.Accept()
		if err != nil {
			return // the listener was closed
		}
		controller, err := c.quorum.Dial(context.Background(), "tcp", simquorum.Address(1))
		if err != nil {
			process.Close()
			continue // the process sees a closed connection
		}
		for _, ends := range [][2]net.Conn{{process, controller}, {controller, process}} {
			c.bridges.Go(func() {
				defer ends[0].Close()
				_, _ = io.Copy(ends[0], ends[1]) // returns when either side closes
			})
		}
	}
}

// metadata appends and commits one batch of records, given as lines in the format of delta.ParseRecord. "$7" stands for
// a topic ID, and "$9" for the ID of __consumer_offsets.
func (c *cluster) metadata(lines ...string) {
	d, values := delta.New(c.image), make([][]byte, len(lines))
	for i, line := range lines {
		m, err := delta.ParseRecord(c.expand(line))
		if err == nil {
			values[i], err = record.AppendFrame(nil, m, m.Type().HighestVersion())
		}
		if err == nil && m.Type() != record.TypeNoOpRecord {
			err = d.Replay(m)
		}
		if err != nil {
			c.fail(line, err)
			return
		}
	}
	c.image = d.Apply(image.Provenance{Offset: c.quorum.Append(values...)})
	c.quorum.Commit()
}

// lead makes a fake broker the leader of a __consumer_offsets partition. A sidecar is not ready while the brokers
// contradict the metadata log.
func (c *cluster) lead(partition, broker int32) {
	if err := c.brokers.MoveTopicPartition(kafka.OffsetsTopic, partition, broker); err != nil {
		c.fail("move a leader", err)
	}
}

func (c *cluster) fail(line string, err error) {
	if c.err == nil {
		c.err = fmt.Errorf("%s: %w", line, err)
	}
}

// groups appends records to their group's __consumer_offsets partition. Each line holds the record type followed by the
// key and the value as JSON.
func (c *cluster) groups(lines ...string) { c.produce(c.client, lines) }

func (c *cluster) produce(by *kgo.Client, lines []string) {
	for _, line := range lines {
		if c.err != nil {
			return
		}
		r, err := parse(c.expand(line))
		if err == nil {
			err = by.ProduceSync(context.Background(), r).FirstErr()
		}
		if err != nil {
			c.fail(line, err)
		}
	}
}

// transaction is like groups, but writes in a transaction, which it either commits or leaves open.
func (c *cluster) transaction(id string, commit bool, lines ...string) {
	by, err := c.newClient(kgo.TransactionalID(id))
	if err == nil {
		err = by.BeginTransaction()
	}
	if err != nil {
		c.fail(id, err)
		return
	}
	c.produce(by, lines)
	if commit {
		if err := by.EndTransaction(context.Background(), kgo.TryCommit); err != nil {
			c.fail(id, err)
		}
	}
	by.Close()
}

var (
	idPattern   = regexp.MustCompile(`"\$(\d+)"`)
	hashPattern = regexp.MustCompile(`"\$hash ([^"]*)"`)
)

// expand replaces "$7" with a topic ID, and "$hash orders returns" with the current hash of a group that subscribes to
// those topics.
func (c *cluster) expand(line string) string {
	line = idPattern.ReplaceAllStringFunc(line, func(short string) string {
		n, _ := strconv.Atoi(strings.Trim(short, `"$`)) // the pattern matched only digits
		id := kafka.TopicID{15: byte(n)}
		if n == 9 {
			id = c.brokers.TopicInfo(kafka.OffsetsTopic).TopicID
		}
		return strconv.Quote(id.String())
	})
	return hashPattern.ReplaceAllStringFunc(line, func(text string) string {
		topics, cache := strings.Fields(hashPattern.FindStringSubmatch(text)[1]), topichash.NewCache(topichash.Kafka, c.image)
		for _, name := range topics {
			cache.Subscribe(name)
		}
		return strconv.FormatInt(cache.GroupHash(slices.Values(topics)), 10)
	})
}

func partitionOf(group string) int32 { return groups.PartitionFor(group, offsetsPartitions) }
