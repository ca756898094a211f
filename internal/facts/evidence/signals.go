package evidence

import (
	"strings"

	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/web/api"
)

// OfSignal returns the row for an unusual signal. onset is when the problem began.
func OfSignal(u *signals.Unusual, match Match, onset int64) Row {
	format, verb := u.Unit.Format, " rose to "
	if u.Since == 0 {
		verb = " was "
	}
	text := "the " + u.Title + " of " + u.Subject.String() + verb + format(u.Level.Value)
	var context []string
	if u.Usual != nil {
		context = append(context, "usually "+format(*u.Usual))
	}
	if u.Others != nil {
		context = append(context, "other brokers "+format(*u.Others))
	}
	if u.Level.Limit > 0 {
		context = append(context, "limit "+format(u.Level.Limit))
	}
	if source := signals.DescribeSource(&api.Signal{Unit: string(u.Unit), Source: u.Level.Source, SourceValue: u.Level.SourceValue}); source != "" {
		context = append(context, source)
	}
	if context != nil {
		text += " (" + strings.Join(context, "; ") + ")"
	}
	r := Row{ID: idOf(Signal, 0, u.Subject.String()+string(u.Kind)), Kind: Signal, At: api.Time(u.Since), Last: api.Time(u.Last), Text: text}
	if u.Since == 0 { // it may always have been higher than the others
		r.At, r.Score = r.Last, Unusual+int(match)
		return r
	}
	weight := Unusual
	if u.Kind.IsDelay() { // a delay is the effect of something else
		weight = Notable
	}
	r.Score = Score(weight, match, u.Since, onset)
	return r
}
