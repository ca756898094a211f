package metadatalog

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// VoterSet holds the quorum's voters and leader, as recorded in the log's control records. A registered controller is
// not necessarily a voter: a removed controller stays registered, and an added controller votes only from its
// VotersRecord onward (KIP-853).
type VoterSet struct {
	// KRaftVersion is the level of kraft.version. Level 0 is a static quorum, whose voters are listed in each
	// controller's configuration.
	KRaftVersion int16 `cbor:"KRaftVersion"`
	// Voters is sorted by ID. It is empty until a record that lists the voters has been read.
	Voters []Voter `cbor:"Voters"`
	// Leader and LeaderEpoch come from the latest election that has been read. Leader is kafka.NoNode if there is none.
	Leader      kafka.NodeID `cbor:"Leader"`
	LeaderEpoch kafka.Epoch  `cbor:"LeaderEpoch"`
}

// Voter is a voting controller. DirectoryID is zero in a static quorum.
type Voter struct {
	ID          kafka.NodeID    `cbor:"ID"`
	DirectoryID kafka.UUID      `cbor:"DirectoryID"`
	EndPoints   []VoterEndPoint `cbor:"EndPoints"`
}

// VoterEndPoint is a listener of a voter.
type VoterEndPoint struct {
	Name string `cbor:"Name"`
	Host string `cbor:"Host"`
	Port uint16 `cbor:"Port"`
}

// NoVoters returns the initial VoterSet, before any record has been read.
func NoVoters() VoterSet { return VoterSet{Leader: kafka.NoNode} }

// After returns the voter set that results from applying the control records in b, if any.
func (s VoterSet) After(b *recordbatch.Batch) (VoterSet, error) {
	if !b.IsControl() {
		return s, nil
	}
	var decoder recordbatch.Decoder
	if err := decoder.Start(b); err != nil {
		return s, err
	}
	var r recordbatch.Record
	for decoder.Next(&r) {
		kind, err := recordbatch.ParseControlKey(r.Key)
		if err != nil {
			return s, err
		}
		if err := s.take(kind, r.Value, b.LeaderEpoch); err != nil {
			return s, err
		}
	}
	return s, decoder.Err()
}

func (s *VoterSet) take(kind recordbatch.ControlType, value []byte, epoch kafka.Epoch) error {
	switch kind {
	case recordbatch.LeaderChange, recordbatch.KRaftVersion, recordbatch.KRaftVoters:
	default:
		return nil
	}
	m, _, err := record.DecodeControl(int16(kind), value)
	if err != nil {
		return err
	}
	switch m := m.(type) {
	case *record.LeaderChangeMessage:
		s.Leader, s.LeaderEpoch = kafka.NodeID(m.LeaderID), epoch
		if s.KRaftVersion == 0 { // otherwise the VotersRecord lists the voters, with endpoints
			s.Voters = nil
			for _, v := range m.Voters {
				s.Voters = append(s.Voters, Voter{ID: kafka.NodeID(v.VoterID), DirectoryID: v.VoterDirectoryID})
			}
		}
	case *record.KRaftVersionRecord:
		s.KRaftVersion = m.KRaftVersion
	case *record.VotersRecord:
		s.Voters = nil
		for i := range m.Voters {
			s.Voters = append(s.Voters, voterOf(&m.Voters[i]))
		}
	}
	sorting.Func(s.Voters, func(a, b Voter) int { return cmp.Compare(a.ID, b.ID) })
	return nil
}

func voterOf(v *record.Voter) Voter {
	voter := Voter{ID: kafka.NodeID(v.VoterID), DirectoryID: v.VoterDirectoryID}
	for _, e := range v.Endpoints {
		voter.EndPoints = append(voter.EndPoints, VoterEndPoint{Name: e.Name, Host: e.Host, Port: e.Port})
	}
	return voter
}

// IDs returns the node IDs of the voters.
func (s *VoterSet) IDs() []kafka.NodeID {
	ids := make([]kafka.NodeID, len(s.Voters))
	for i := range s.Voters {
		ids[i] = s.Voters[i].ID
	}
	return ids
}
