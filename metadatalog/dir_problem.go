package metadatalog

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// errNoLog means that a directory contains no metadata log.
var errNoLog = errors.New("no metadata log found")

// wrongCluster is the error for a directory or broker that belongs to a different cluster.
type wrongCluster struct{ belongs, has, want string }

func (e wrongCluster) Error() string {
	return fmt.Sprintf("%s to cluster %s, not to %s", e.belongs, e.has, e.want)
}

// classifyDir returns the ProblemKind for a log directory error, and advice for the operator.
func classifyDir(err error) (ProblemKind, string) {
	var other wrongCluster
	switch {
	case errors.As(err, &other):
		return WrongCluster, "use this cluster's metadata log directory, or correct the configured cluster id"
	case errors.Is(err, fs.ErrPermission):
		return NotAuthorized, "run kraftside as the same user as Kafka, " +
			"or read the metadata log from the controller quorum"
	case errors.Is(err, ErrIncompleteSnapshot), errors.Is(err, errGap):
		return SnapshotFailed, "wait for the broker's next snapshot, " +
			"or read the metadata log from the controller quorum until then"
	case recordbatch.IsDamage(err):
		return Corrupt, "check the broker's disk, or read the metadata log from the controller quorum"
	case errors.Is(err, logdir.ErrFormat):
		return Corrupt, "check the file"
	case errors.Is(err, logdir.ErrZooKeeper):
		return Unreadable, "in ZooKeeper mode, set metadata.source to poll; otherwise check the path"
	case errors.Is(err, errNoLog), errors.Is(err, fs.ErrNotExist):
		return Unreadable, "check the path; a broker keeps its metadata log in metadata.log.dir, " +
			"or else in the first entry of log.dirs"
	}
	return Unreadable, "check the disk and the mount"
}

// classifyBound returns the ProblemKind for an error from a Bound, and advice for the operator.
func classifyBound(err error) (ProblemKind, string) {
	var other wrongCluster
	var code *kerr.Error
	switch {
	case errors.As(err, &other):
		return WrongCluster, "set kafka.bootstrap to brokers in the cluster that owns the log directory"
	case errors.Is(err, errNoHighWatermark):
		return NoLeader, "the quorum is electing a leader; if this persists, " +
			"a majority of the controllers are down or cannot reach each other"
	case errors.Is(err, errNothingApplied), errors.Is(err, errNotFollowing):
		return BadAnswer, "the local broker may still be starting; if this persists, check its log"
	case !errors.As(err, &code):
		return Unreachable, "the local broker may be starting or stopped; if it is running, check kafka.bootstrap"
	case code.Code == kerr.ClusterAuthorizationFailed.Code:
		return NotAuthorized, "grant the principal DESCRIBE on the cluster"
	}
	if kind, advice := classify(err); kind == NotAuthorized {
		return kind, advice
	}
	return BadAnswer, "if this persists, check the local broker's log"
}

// briefDialError reduces the error from a Bound of the given kind to its first failed dial, if the broker is unreachable.
// Each Bound reports its own dial error, which would make a starting broker look like several problems.
func briefDialError(kind ProblemKind, err error) error {
	dial, is := errors.AsType[*net.OpError](err)
	if kind != Unreachable || !is || dial.Op != "dial" || dial.Addr == nil {
		return err
	}
	cause := dial.Err
	if system, is := errors.AsType[*os.SyscallError](cause); is {
		cause = system.Err
	}
	return fmt.Errorf("the broker at %s is not accepting connections: %w", dial.Addr, cause)
}

func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
