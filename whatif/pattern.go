package whatif

import (
	"slices"
	"strings"
)

// A classic consumer resolves its pattern by itself, and sends only the names. So no record tells
// whether a new topic matches. But most patterns ask for a beginning or an end of the name, and
// such a pattern leaves a trace: the group reads every topic that has it.

// stem is how names begin and end. Without both it stands for all names.
type stem struct{ prefix, suffix string }

// minStem is the length from which two names are not alike by chance.
const minStem = 3

// stemOf is what two names have in common.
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

// fits leaves out Kafka's own topics, as clients do (exclude.internal.topics).
func (s stem) fits(name string) bool {
	return strings.HasPrefix(name, s.prefix) && strings.HasSuffix(name, s.suffix) && !strings.HasPrefix(name, "__")
}

// matchedBy is how often members may join again because a step creates a topic that they want, although
// their record does not name it. Each of them finds that by itself. It adds why.
func (w *walk) matchedBy(out *Prediction, number int) (moments int) {
	for _, name := range w.p.steps[number].created {
		if why := w.mayWant(name); why != "" {
			moments++
			out.Why = addAll(out.Why, []string{"topic " + name + " is created", why})
		}
	}
	if w.g.EachWatches() {
		return moments // joinMore counts its members
	}
	return moments * len(w.g.Members)
}

// mayWant is why a classic group may subscribe to a new topic that it does not name; empty if nothing
// speaks for that.
func (w *walk) mayWant(name string) string {
	switch {
	case w.g.Classic == nil || w.g.Classic.ProtocolType != "consumer" || slices.Contains(w.g.SubscribedTopics, name):
	case w.mayMatch(name):
		return "its topics look like those of a pattern that matches the new one, but no record has patterns"
	case w.g.EachWatches():
		return "only if it subscribes to that: librdkafka does not tell of topics that do not exist"
	}
	return ""
}

// mayMatch reports whether the group looks as if it had a pattern that matches a new topic.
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
	return len(topics) == 0 // only a pattern joins without a topic
}

// readsAll reports whether there are topics with a stem, and the group reads all of them.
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
