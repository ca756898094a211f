package pipeline

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// votersModel is the key of the store row that holds the KRaft quorum voters. The voters are not part of the metadata
// image, and the log may not list them again for months.
const votersModel = "voters"

// setVoters records the voters listed by the latest control records.
func (s *state) setVoters(now metadatalog.VoterSet) {
	was := s.metadata.voters
	s.metadata.voters, s.viewBuilder.changed = now, true
	if s.Store != nil {
		s.Store.Model(votersModel, rowvalue.Encode(&now))
	}
	var changes []delta.Change
	if before, after := idsText(was.IDs()), idsText(now.IDs()); before != after && after != "" {
		changes = append(changes, delta.Change{Kind: delta.VotersChanged, Old: before, New: after})
	}
	if now.Leader != kafka.NoNode && now.LeaderEpoch != was.LeaderEpoch {
		changes = append(changes, delta.Change{
			Kind: delta.ControllerElected, Broker: now.Leader, New: fmt.Sprint(now.LeaderEpoch),
		})
	}
	s.notifier.note(s.metadata.loader.Image().Provenance(), changes)
}

// SetReplication records the replication state of the voters, which is not in the metadata log and is not persisted.
// nil means that the state is no longer known.
func (p *Pipeline) SetReplication(voters []metadatalog.Replication) {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.metadata.replication, s.viewBuilder.changed = voters, true
		s.metadata.numVoters = cmp.Or(len(voters), s.metadata.numVoters)
		return nil
	})
}

// Leader returns the active controller and its epoch. A source that reads from disk is not notified of the quorum
// leader, so the leader is taken from the log's records instead. The result is kafka.NoNode while it is unknown whether
// that controller is still the leader.
func (v *View) Leader() (kafka.NodeID, kafka.Epoch) {
	at := &v.Metadata
	switch {
	case !at.SilentSince.IsZero() || at.HighWatermark == kafka.UnknownOffset && !at.Offline:
		return kafka.NoNode, at.LeaderEpoch
	case at.Leader == kafka.NoNode && v.MetadataKnown() && v.Voters.Leader != kafka.NoNode:
		return v.Voters.Leader, v.Voters.LeaderEpoch
	}
	return at.Leader, at.LeaderEpoch
}

func idsText(ids []kafka.NodeID) string { return strings.Trim(fmt.Sprint(ids), "[]") }

// restoreVoters loads the stored voters. If there is no row, the set is empty.
func (s *state) restoreVoters(model map[string][]byte) error {
	s.metadata.voters = metadatalog.NoVoters()
	row, there := model[votersModel]
	if !there {
		return nil
	}
	if err := rowvalue.Decode(row, &s.metadata.voters); err != nil {
		return fmt.Errorf("restore the quorum voters: %w: %w", errBadModel, err)
	}
	return nil
}
