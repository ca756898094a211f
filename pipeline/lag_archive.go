package pipeline

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/store"
)

// newLagArchive returns an archive whose spans take at most 16 MiB, and a 32nd of the store's limit. st may be nil.
func newLagArchive(st *store.Store) *lagarchive.Archive {
	budget := int64(16 << 20)
	if st != nil {
		budget = min(budget, st.MaxBytes()/32)
	}
	return lagarchive.New(int(budget))
}

// KeepLag expires and stores View.LagArchive. Call it between two rounds of measurements, because a group that a round has not
// reached yet would be written although it has not changed.
func (p *Pipeline) KeepLag() {
	v := p.View()
	mayLackGroups := len(v.Partitions) == 0 || slices.ContainsFunc(v.Partitions, func(p Partition) bool { return p.Loading })
	mayExist := func(group string) bool {
		_, exists := v.Group(group)
		return exists || mayLackGroups
	}
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		put := func(name string, row []byte) {
			if s.Store != nil {
				s.Store.Model(name, row)
			}
		}
		s.lagArchive.Expire(s.oldestRemembered(), mayExist, put)
		s.lagArchive.Save(false, put)
		return nil
	})
}
