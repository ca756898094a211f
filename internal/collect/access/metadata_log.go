package access

import (
	"context"
	"errors"
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

const (
	// metadataLogACL lets one principal find the controllers and fetch from them. Separate principals each need one of the two operations.
	metadataLogACL     = "--operation ClusterAction --operation Describe --cluster"
	findControllersACL = "--operation Describe --cluster"
	controllerFetchACL = "--operation ClusterAction --cluster"

	metadataLogAdvice = "set metadata.controllers and the controllers.* settings, or run next to a broker with metadata.dir"
)

// checkMetadataLog determines whether the metadata log can be fetched from the controllers.
func (p *probe) checkMetadataLog(ctx context.Context, quorum metadatalog.QuorumConfig) Check {
	if p.ZooKeeper {
		return Check{Data: MetadataLog, Problem: "the cluster runs in ZooKeeper mode, and has none"}
	}
	ctx, cancel := inflight.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	findACL, fetchACL := metadataLogACL, metadataLogACL
	if p.separatePrincipal {
		findACL, fetchACL = findControllersACL, controllerFetchACL
	}
	if len(quorum.Controllers) == 0 {
		var err error
		if quorum.Controllers, err = p.findControllers(ctx); err != nil {
			return resultOf(MetadataLog, findACL, err)
		}
	}
	if len(quorum.Controllers) == 0 {
		return Check{Data: MetadataLog, Problem: "the brokers do not report controller addresses", Advice: metadataLogAdvice}
	}
	quorum.ClusterID = p.ClusterID
	sink := &firstResponse{attempts: len(quorum.Controllers) + 1}
	source, err := metadatalog.NewQuorum(quorum)
	if err == nil {
		err = source.Run(ctx, metadatalog.Position{}, sink)
	}
	switch {
	case errors.Is(err, errResponded):
		p.Controllers = quorum.Controllers
		return Check{Data: MetadataLog}
	case sink.problem != nil && errors.Is(sink.problem, kerr.ClusterAuthorizationFailed):
		return resultOf(MetadataLog, fetchACL, sink.problem)
	case sink.problem != nil:
		return Check{
			Data: MetadataLog, Problem: "controller " + sink.problem.Address + ": " + sink.problem.Err.Error(),
			Advice: metadataLogAdvice,
		}
	}
	return Check{Data: MetadataLog, Problem: "the controllers do not respond", Advice: metadataLogAdvice}
}

// requireClusterAction returns an error unless the principal of the broker connection has CLUSTER_ACTION.
func (p *probe) requireClusterAction(ctx context.Context) error {
	describe := kmsg.NewPtrDescribeClusterRequest()
	describe.IncludeClusterAuthorizedOperations = true
	cluster, err := describe.RequestWith(ctx, p.broker)
	if err != nil {
		return err
	}
	if cluster.ClusterAuthorizedOperations&(1<<kmsg.ACLOperationClusterAction) == 0 {
		return kerr.ClusterAuthorizationFailed
	}
	return nil
}

// findControllers returns the addresses of the voters, which brokers report from Kafka 3.9 on. If brokers and controllers
// see the same principal, it fails without CLUSTER_ACTION, so that no controller is contacted in vain.
func (p *probe) findControllers(ctx context.Context) (addresses []string, err error) {
	if !p.separatePrincipal {
		if err := p.requireClusterAction(ctx); err != nil {
			return nil, err
		}
	}
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{
		{Topic: kafka.MetadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}
	quorum, err := req.RequestWith(ctx, p.forwarder)
	if err != nil {
		return nil, err
	}
	for _, node := range quorum.Nodes {
		if len(node.Listeners) > 0 && node.Listeners[0].Host != "" {
			l := &node.Listeners[0]
			addresses = append(addresses, net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port))))
		}
	}
	return addresses, kerr.ErrorForCode(quorum.ErrorCode)
}

var (
	errResponded = errors.New("the active controller responded")
	errGaveUp    = errors.New("no controller serves the metadata log")
)

// firstResponse is a metadatalog.Sink that stops its source as soon as the active controller has served a request.
type firstResponse struct {
	attempts int // failures left
	problem  *metadatalog.Problem
}

func (*firstResponse) LoadSnapshot(*metadatalog.SnapshotReader) error { return errResponded }

func (*firstResponse) Append(*metadatalog.Batch) error { return errResponded }

func (*firstResponse) Reset(error) error { return errResponded }

func (s *firstResponse) Progress(p metadatalog.Progress) error {
	switch {
	case p.Problem != nil:
		s.problem = p.Problem
		if s.attempts--; s.attempts == 0 || p.Problem.Kind == metadatalog.NotAuthorized {
			return errGaveUp
		}
	case p.Snapshot != nil || p.HighWatermark != kafka.UnknownOffset:
		return errResponded
	}
	return nil
}
