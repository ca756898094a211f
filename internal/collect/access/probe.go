package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

const (
	// requiredTimeout limits each step without which no level can be chosen, and optionalTimeout each other check.
	requiredTimeout = 15 * time.Second
	optionalTimeout = 3 * time.Second
)

// probe holds the state of one call to Probe.
type probe struct {
	Report
	client    *kgo.Client
	broker    *kgo.Broker
	forwarder *kgo.Broker // the same broker, for the request that it forwards
	levelOnly bool
	all       []kmsg.MetadataResponseBroker
	topic     *kmsg.MetadataResponseTopic // __consumer_offsets, or nil if it is not listed
	offers    map[kmsg.Key]int16          // the highest version of each request

	separatePrincipal bool
}

// Options says what Probe checks.
type Options struct {
	// Quorum says how to connect to controllers, which are looked up if it lists none. If it is nil, the metadata log is not
	// checked.
	Quorum *metadatalog.QuorumConfig
	// SeparatePrincipal is set if Quorum authenticates with different credentials from the broker client.
	SeparatePrincipal bool
	// Forwards, if not nil, sends the request that waits for the active controller, which blocks its connection without a quorum.
	Forwards *kgo.Client
	// LevelOnly omits the checks that do not determine the access level.
	LevelOnly bool
	// OnBrokers, if not nil, is called with the brokers before any request goes to one of them.
	OnBrokers func([]kafka.NodeID)
}

// Probe sends about a dozen read-only requests to find out what the cluster allows.
//
// Probe fails rather than report a lower level if a broker does not respond, so that an outage is not taken for a
// refusal.
func Probe(ctx context.Context, client *kgo.Client, o Options) (*Report, error) {
	p := &probe{client: client, levelOnly: o.LevelOnly, separatePrincipal: o.SeparatePrincipal, offers: make(map[kmsg.Key]int16)}
	cluster, err := p.listBrokers(ctx)
	if err != nil {
		return nil, err
	}
	var ids []kafka.NodeID
	for _, b := range cluster.Brokers {
		ids = append(ids, kafka.NodeID(b.NodeID))
	}
	if o.OnBrokers != nil {
		o.OnBrokers(ids)
	}
	if err := p.connect(ctx, cluster); err != nil {
		return nil, err
	}
	p.forwarder = cmp.Or(o.Forwards, client).Broker(int(p.Broker))
	required, cancel := inflight.WithTimeout(ctx, requiredTimeout)
	defer cancel()
	if o.LevelOnly {
		return &p.Report, p.checkLogsConcurrently(required, o.Quorum)
	}
	p.check(ctx, Topics, "--operation Describe --topic '*'", func(ctx context.Context) error {
		return kafkaclient.ProbeTopics(ctx, p.broker)
	})
	p.check(ctx, Groups, "--operation Describe --group '*'", p.describeGroup)
	if err := p.checkOffsets(required); err != nil {
		return nil, err
	}
	if o.Quorum != nil {
		p.Checks = append(p.Checks, p.checkMetadataLog(ctx, *o.Quorum))
	}
	p.check(ctx, TopicConfigs, "--operation DescribeConfigs --topic '*'", func(ctx context.Context) error {
		// This request never creates a topic, and an illegal name would make the broker log a stack trace.
		err := p.describeConfigs(ctx, kmsg.ConfigResourceTypeTopic, "kraftside-access-check")
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil
		}
		return err
	})
	p.check(ctx, BrokerConfigs, "--operation DescribeConfigs --cluster", func(ctx context.Context) error {
		return p.describeConfigs(ctx, kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(p.Broker)))
	})
	p.check(ctx, Reassignments, "--operation Describe --cluster", p.listReassignments)
	return &p.Report, ctx.Err()
}

func (p *probe) checkLogsConcurrently(ctx context.Context, quorum *metadatalog.QuorumConfig) error {
	var checks inflight.Set[Data]
	defer checks.Finish()
	if quorum != nil {
		checks.Start(MetadataLog, func() func() {
			check := p.checkMetadataLog(ctx, *quorum)
			return func() { p.Checks = append(p.Checks, check) }
		})
	}
	return p.checkOffsets(ctx)
}

func (p *probe) listBrokers(ctx context.Context) (*kmsg.MetadataResponse, error) {
	ctx, cancel := inflight.WithTimeout(ctx, requiredTimeout)
	defer cancel()
	ask := func(ctx context.Context) (*kmsg.MetadataResponse, error) {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = []kmsg.MetadataRequestTopic{}
		return req.RequestWith(ctx, p.client)
	}
	// The client does not retry, but sends each request to the next bootstrap address.
	attempts := slices.Repeat([]func(context.Context) (*kmsg.MetadataResponse, error){ask}, int(requiredTimeout/inflight.HedgeAfter))
	cluster, err := inflight.Hedge(ctx, inflight.HedgeAfter, attempts...)
	for tried := 1; err != nil && !refusal.IsLogin(err) && tried < len(p.client.SeedBrokers()); tried++ {
		cluster, err = inflight.Hedge(ctx, inflight.HedgeAfter, attempts...)
	}
	return cluster, err
}

// connect chooses a broker, and finds out which requests it offers.
func (p *probe) connect(ctx context.Context, cluster *kmsg.MetadataResponse) (err error) {
	ctx, cancel := inflight.WithTimeout(ctx, requiredTimeout)
	defer cancel()
	if cluster.ClusterID != nil {
		p.ClusterID = *cluster.ClusterID
	}
	p.all, p.Brokers, err = cluster.Brokers, len(cluster.Brokers), errors.New("the cluster lists no brokers")
	var attempts []func(context.Context) (offer, error)
	for _, b := range cluster.Brokers {
		attempts = append(attempts, p.offerOf(b))
	}
	for i := range attempts {
		var versions offer
		if versions, err = inflight.Hedge(ctx, inflight.HedgeAfter, attempts[i:]...); err != nil {
			continue
		}
		p.Broker, p.broker, p.Address = kafka.NodeID(versions.broker), p.client.Broker(int(versions.broker)), versions.address
		for _, k := range versions.ApiKeys {
			p.offers[kmsg.Key(k.ApiKey)] = k.MaxVersion
		}
		// Only a ZooKeeper controller sends LeaderAndIsr, and only a KRaft cluster has a quorum.
		_, fromController := p.offers[kmsg.LeaderAndISR]
		_, hasQuorum := p.offers[kmsg.DescribeQuorum]
		p.ZooKeeper = fromController && !hasQuorum
		break
	}
	return err
}

// offer holds the requests that a broker supports.
type offer struct {
	*kmsg.ApiVersionsResponse
	broker  int32
	address string
}

func (p *probe) offerOf(b kmsg.MetadataResponseBroker) func(context.Context) (offer, error) {
	return func(ctx context.Context) (offer, error) {
		address := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
		versions, err := kafkaclient.APIVersions(ctx, p.client.Broker(int(b.NodeID)))
		if err != nil {
			err = fmt.Errorf("broker %d at its advertised address %.300q: %w", b.NodeID, address, err)
		}
		return offer{versions, b.NodeID, address}, err
	}
}

// check adds the result of an optional request. acl grants access to it.
func (p *probe) check(ctx context.Context, data Data, acl string, send func(context.Context) error) {
	ctx, cancel := inflight.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	p.Checks = append(p.Checks, resultOf(data, acl, send(ctx)))
}

func resultOf(data Data, acl string, err error) Check {
	switch {
	case err == nil:
		return Check{Data: data}
	case refusal.IsDenied(err):
		return Check{Data: data, Problem: "not authorized", ACL: acl}
	case refusal.IsPermanent(err):
		return Check{Data: data, Problem: "the cluster does not offer the request"}
	}
	return Check{Data: data, Problem: refusal.Short(err).Error()}
}

// describeGroup tests for a wildcard ACL on groups. A broker checks authorization before it checks whether it is the
// coordinator. Looking up the coordinator would make it create __consumer_offsets.
func (p *probe) describeGroup(ctx context.Context) error {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = []string{kafkaclient.ProbeName}
	resp, err := req.RequestWith(ctx, p.broker)
	if err == nil && len(resp.Groups) > 0 && resp.Groups[0].ErrorCode == kerr.GroupAuthorizationFailed.Code {
		return kerr.GroupAuthorizationFailed
	}
	return err
}

func (p *probe) describeConfigs(ctx context.Context, kind kmsg.ConfigResourceType, name string) error {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kind, ResourceName: name, ConfigNames: []string{"min.insync.replicas"}},
	}
	resp, err := req.RequestWith(ctx, p.broker)
	if err != nil || len(resp.Resources) == 0 {
		return err
	}
	return kerr.ErrorForCode(resp.Resources[0].ErrorCode)
}

func (p *probe) listReassignments(ctx context.Context) error {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{}
	resp, err := req.RequestWith(ctx, p.broker)
	if err != nil || resp.ErrorCode == kerr.NotController.Code {
		return err
	}
	return kerr.ErrorForCode(resp.ErrorCode)
}

// checkOffsets determines whether __consumer_offsets can be read. It returns an error if that cannot be determined.
func (p *probe) checkOffsets(ctx context.Context) error {
	unavailable := func(why string) error {
		p.Checks = append(p.Checks, Check{Data: Offsets, Problem: why})
		return nil
	}
	undecided := func(err error) error { return fmt.Errorf("check whether %s can be read: %w", kafka.OffsetsTopic, err) }
	err := p.findOffsetsTopic(ctx)
	switch {
	case strings.HasPrefix(p.ClusterID, "redpanda."):
		return unavailable("Redpanda has its own record format")
	case errors.Is(err, kerr.UnknownTopicOrPartition), errors.Is(err, kerr.InvalidTopicException):
		hidden, listErr := p.hasGroups(ctx)
		if listErr != nil {
			return undecided(listErr)
		}
		if hidden {
			return unavailable("the cluster has groups, but does not list the topic")
		}
		p.Provisional, err = true, nil
	case err == nil && p.levelOnly && deniesRead(p.topic.AuthorizedOperations): // a Fetch would need another connection
		err = kerr.TopicAuthorizationFailed
	case err == nil:
		err = p.fetchOffsets(ctx)
	}
	if err != nil && !refusal.IsPermanent(err) {
		return undecided(err)
	}
	p.ReadsOffsets = err == nil
	p.Checks = append(p.Checks, resultOf(Offsets, "--operation Read --topic "+kafka.OffsetsTopic, err))
	return nil
}

// deniesRead reports whether a topic's authorized operations are known, and lack READ. A listed topic always allows DESCRIBE.
func deniesRead(operations int32) bool {
	return operations&(1<<kmsg.ACLOperationDescribe) != 0 && operations&(1<<kmsg.ACLOperationRead) == 0
}

func (p *probe) findOffsetsTopic(ctx context.Context) error {
	const mayDisableCreation = 4
	req := kmsg.NewPtrMetadataRequest()
	req.IncludeTopicAuthorizedOperations = p.levelOnly
	if p.offers[kmsg.Metadata] >= mayDisableCreation {
		req.Topics = []kmsg.MetadataRequestTopic{{Topic: new(kafka.OffsetsTopic)}}
	}
	resp, err := req.RequestWith(ctx, p.broker)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(resp.Topics, func(t kmsg.MetadataResponseTopic) bool {
		return t.Topic != nil && *t.Topic == kafka.OffsetsTopic
	})
	if at < 0 {
		return kerr.UnknownTopicOrPartition
	}
	p.topic = &resp.Topics[at]
	return kerr.ErrorForCode(p.topic.ErrorCode)
}

// hasGroups reports whether any broker lists a group. Once one has, it does not wait for the others.
func (p *probe) hasGroups(ctx context.Context) (found bool, failure error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var requests inflight.Set[int32]
	for _, b := range p.all {
		requests.Start(b.NodeID, func() func() {
			resp, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, p.client.Broker(int(b.NodeID)))
			if err != nil || len(resp.Groups) == 0 {
				return func() { failure = cmp.Or(failure, err) }
			}
			cancel()
			return func() { found = true }
		})
	}
	if requests.Finish(); found {
		return true, nil
	}
	return false, failure
}

// fetchOffsets returns an error if a Fetch from __consumer_offsets is refused. A broker checks authorization before it
// checks whether it leads the partition, and the offset is out of range, so no records are read.
func (p *probe) fetchOffsets(ctx context.Context) error {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes = math.MaxInt64, 1
	req := kmsg.NewPtrFetchRequest()
	req.Topics = []kmsg.FetchRequestTopic{
		{Topic: kafka.OffsetsTopic, TopicID: p.topic.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{partition}},
	}
	resp, err := req.RequestWith(ctx, p.broker)
	switch {
	case err != nil:
		return err
	case resp.ErrorCode != 0 || len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0:
		return kerr.ErrorForCode(resp.ErrorCode)
	}
	if err := kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode); refusal.IsPermanent(err) {
		return err
	}
	return nil
}
