package signals

import (
	"slices"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// AddOthersHistory sets [api.Signal.OthersHistory] in a broker's signals.
func (b *Board) AddOthersHistory(id kafka.NodeID, all []api.Signal) {
	for i := range all {
		s := &all[i]
		index := indexOf(Kind(s.Kind))
		for _, m := range s.History {
			if means := b.meansOfOthers(id, index, int64(m.Start)); len(means) > 0 {
				s.OthersHistory = append(s.OthersHistory, api.SignalRange{Start: m.Start, Low: slices.Min(means), High: slices.Max(means)})
			}
		}
	}
}

func (b *Board) meansOfOthers(id kafka.NodeID, index int, start int64) (means []float64) {
	for other, of := range b.brokers {
		if found := of.series[index].between(start, start); len(found) > 0 && other != id {
			means = append(means, float64(found[0].Mean))
		}
	}
	return means
}
