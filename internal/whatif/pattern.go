package whatif

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/wording"
)

// A classic consumer resolves its subscription pattern itself and sends only topic names, so no record shows whether a
// new topic matches. However, most patterns match a name prefix or suffix, and such a pattern leaves a trace: the group
// subscribes to every topic with that prefix or suffix.

// stem is a prefix and suffix that several topic names share, from which a subscription pattern is inferred. The zero
// value matches all names.
type stem struct{ prefix, suffix string }

// minStem is the minimum length of a prefix or suffix that topic names must share for the match not to be considered a
// coincidence.
const minStem = 3

// stemOf returns the common prefix and suffix of two names.
func stemOf(a, b string) (s stem) {
	most, front, back := min(len(a), len(b)), 0, 0
	for front < most && a[front] == b[front] {
		front++
	}
	for back < most && a[len(a)-1-back] == b[len(b)-1-back] {
		back++
	}
	if front >= minStem {
		s.prefix = a[:front]
	}
	if back >= minStem {
		s.suffix = a[len(a)-back:]
	}
	return s
}

// fits reports whether a topic name has the stem's prefix and suffix. It excludes internal topics, as clients do
// (exclude.internal.topics).
func (s stem) fits(name string) bool {
	return strings.HasPrefix(name, s.prefix) && strings.HasSuffix(name, s.suffix) && !strings.HasPrefix(name, "__")
}

// matchedBy returns how many times members may rejoin because the given plan step creates a topic that they may
// subscribe to, even though their recorded subscription does not list it. Each member discovers the topic
// independently. matchedBy adds the reasons to out.
func (w *walk) matchedBy(out *Prediction, stepIndex int) (moments int) {
	for _, name := range w.p.steps[stepIndex].created {
		if why := w.mayWant(name); why != "" {
			moments++
			out.Why = addAll(out.Why, []string{wording.PlanTopicCreated(name), why})
		}
	}
	if w.everyMemberWatches() {
		return moments // joinMore multiplies by the member count
	}
	return moments * len(w.g.Members)
}

// mayWant returns the reason why a classic group may subscribe to a new topic that is not in its recorded subscription,
// or "" if nothing suggests that it will.
func (w *walk) mayWant(name string) string {
	switch {
	case w.g.Classic == nil || w.g.Classic.ProtocolType != "consumer" || slices.Contains(w.g.SubscribedTopics, name):
	case w.mayMatch(name):
		return wording.PlanPatternSuspected
	case w.everyMemberWatches():
		return wording.PlanSubscriptionHidden
	}
	return ""
}

// mayMatch reports whether the group appears to use a pattern that matches a new topic.
func (w *walk) mayMatch(name string) bool {
	topics := w.g.SubscribedTopics
	tried := make(map[stem]bool)
	for _, topic := range topics {
		s := stemOf(name, topic)
		if !tried[s] && w.readsAll(s) {
			return true
		}
		tried[s] = true
	}
	return len(topics) == 0 // only a pattern subscription can have no topics
}

// readsAll reports whether at least one topic name matches stem s and the group subscribes to all topics that match.
func (w *walk) readsAll(s stem) bool {
	n := 0
	for _, name := range w.g.SubscribedTopics {
		if s.fits(name) && w.p.partitions(name, 0) > 0 {
			n++
		}
	}
	return n > 0 && n == w.p.numTopics(s)
}

func (p *Plan) numTopics(s stem) int {
	n, known := p.stems[s]
	if !known {
		for t := range p.Start().Topics().All() {
			if s.fits(t.Name()) {
				n++
			}
		}
		p.stems[s] = n
	}
	return n
}
