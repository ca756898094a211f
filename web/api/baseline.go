package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
)

// Baseline is what kraftside has learned to be normal for a group. Findings judge the group against it.
type Baseline struct {
	// Since is the time of the group's earliest known activity. The group may be older.
	Since Time `json:"since"`
	// Pattern says when the group runs. Later releases may add patterns.
	//   - continuous: all the time.
	//   - scheduled: at a regular period.
	//   - onDemand: at irregular times, after messages have arrived.
	//   - unknown: it has not shown a habit yet.
	Pattern string `json:"pattern"`
	// PeriodMs is the time between the starts of a scheduled group's runs.
	PeriodMs int64 `json:"periodMs,omitempty"`
	// WaitMs is how long messages usually wait for a scheduled or on-demand group to start.
	WaitMs int64 `json:"waitMs,omitempty"`
	// Members is the usual number of members while the group runs. It is absent if the group never had any.
	Members int32 `json:"members,omitempty"`
	// TimeLagMs is the highest usual time lag at a commit: a constant lag, or a daily peak. It is absent if it is unknown.
	TimeLagMs *int64 `json:"timeLagMs,omitempty"`
	// Topics lists the topics whose commit interval is known, sorted by name.
	Topics []TopicBaseline `json:"topics"`
}

// TopicBaseline is what is normal for one of a group's topics.
type TopicBaseline struct {
	// Topic is the topic name. It is empty for an entry that covers all topics beyond the first eight.
	Topic string `json:"topic"`
	// CommitIntervalMs is the usual time between two commits of a partition while messages are waiting. Intervals shorter
	// than lag.interval are overestimated.
	CommitIntervalMs int64 `json:"commitIntervalMs"`
}

// NewBaseline returns a group's baseline as of now, in Unix milliseconds, or nil if nothing has been learned.
func NewBaseline(v *pipeline.View, group string, now int64) *Baseline {
	var p baseline.Profile
	v.Baselines.Read(group, &p)
	habit := p.Activity.Habit(now)
	b := &Baseline{
		Since: Time(p.FirstSeen), Pattern: cmp.Or(patterns[habit], "unknown"), Members: p.Activity.UsualSize(now), Topics: []TopicBaseline{},
	}
	if habit == baseline.Scheduled || habit == baseline.OnDemand {
		b.PeriodMs, b.WaitMs = p.Activity.Period(), p.Activity.UsualWait()
	}
	if lag := p.TimeLag.Highest(); p.TimeLag.IsSteady || lag > 0 {
		b.TimeLagMs = &lag
	}
	for _, t := range p.Topics {
		if t.Rhythm.Usual > 0 {
			b.Topics = append(b.Topics, TopicBaseline{t.Name, int64(t.Rhythm.Usual)})
		}
	}
	sorting.Func(b.Topics, func(a, b TopicBaseline) int { return cmp.Compare(a.Topic, b.Topic) })
	if habit == baseline.Unknown && len(b.Topics) == 0 {
		return nil
	}
	return b
}

var patterns = map[baseline.Habit]string{baseline.Commits: "continuous", baseline.Scheduled: "scheduled", baseline.OnDemand: "onDemand"}

// describe completes the sentence "The group usually ...". It returns "" if b is nil.
func (b *Baseline) describe() string {
	if b == nil {
		return ""
	}
	var habits []string
	switch b.Pattern {
	case "continuous":
		habits = append(habits, "runs continuously")
	case "scheduled":
		habits = append(habits, "runs every "+humanize.Seconds(b.PeriodMs))
	case "onDemand":
		habits = append(habits, "starts within "+humanize.Seconds(b.WaitMs)+" after messages arrive")
	}
	if b.Members > 0 && habits != nil {
		habits = append(habits, "has "+humanize.Count(b.Members, "member"))
	}
	if len(b.Topics) > 0 {
		byInterval := func(a, b TopicBaseline) int { return cmp.Compare(a.CommitIntervalMs, b.CommitIntervalMs) }
		shortest, longest := slices.MinFunc(b.Topics, byInterval).CommitIntervalMs, slices.MaxFunc(b.Topics, byInterval).CommitIntervalMs
		text := humanize.Seconds(max(longest, 1000))
		if longest > 2*max(shortest, 1000) {
			text = humanize.Seconds(max(shortest, 1000)) + " to " + text + ", depending on the topic"
		}
		habits = append(habits, "commits every "+text)
	}
	if b.TimeLagMs != nil && *b.TimeLagMs >= 60_000 {
		habits = append(habits, "is up to "+humanize.Seconds(*b.TimeLagMs)+" behind")
	}
	return humanize.And(habits)
}
