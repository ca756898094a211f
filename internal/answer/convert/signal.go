package convert

import (
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/web/api"
)

// Signals converts a broker's signals to their API form.
func Signals(all []signals.Status) (out []api.Signal) {
	for i := range all {
		s := &all[i]
		one := api.Signal{
			Kind: string(s.Kind), Title: s.Title, Unit: string(s.Unit), Value: s.Level.Value, Limit: s.Level.Limit,
			Usual: s.Usual, Others: s.Others, AbnormalSince: api.TimeOf(s.AbnormalSince), AboveOthers: s.IsAboveOthers,
			Source: s.Level.Source, SourceValue: s.Level.SourceValue, History: make([]api.SignalMinute, len(s.History)),
		}
		for n, m := range s.History {
			one.History[n] = api.SignalMinute{Start: api.Time(m.Start), Mean: m.Mean}
		}
		out = append(out, one)
	}
	return out
}
