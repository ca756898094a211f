//go:build unix

package e2e

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// sceneName prefixes the names of a scene's groups and topics.
type sceneName string

// transcript formats the parts of rebalances that are the same in every run. It omits offsets, times and IDs that Kafka
// generates.
func (s sceneName) transcript(all []api.Rebalance) string {
	if len(all) == 0 {
		return "no rebalance\n"
	}
	var b strings.Builder
	for i := range all {
		s.tell(&b, &all[i])
	}
	return b.String()
}

func (s sceneName) tell(b *strings.Builder, r *api.Rebalance) {
	fmt.Fprintf(b, "%s epoch %d after %d\n", r.Type, r.Epoch, r.PreviousEpoch)
	names := s.labels(r)
	for i := range r.Causes {
		s.tellCause(b, &r.Causes[i], names)
	}
	if h := r.Hash; h != nil {
		change := "first"
		switch {
		case h.Before != nil && *h.Before == h.After:
			change = "kept"
		case h.Before != nil:
			change = "changed"
		}
		fmt.Fprintf(b, "  hash %s, %s\n", change, topichash.Verdict(h.Verdict))
	}
	if r.CompletedAt == nil && r.SupersededBy == nil {
		b.WriteString("  open\n")
		for _, m := range r.Members {
			for _, w := range m.WaitedFor {
				fmt.Fprintf(b, "    %s waits for %s: %s\n", names.Replace(m.MemberID), names.Replace(w.MemberID), s.anonymous(fmt.Sprint(w.Partitions)))
			}
		}
	}
}

func (s sceneName) tellCause(b *strings.Builder, c *api.Cause, names *strings.Replacer) {
	fmt.Fprintf(b, "  %s %s", c.Confidence, c.Kind)
	if c.Field != nil {
		fmt.Fprintf(b, " %s", *c.Field)
	}
	if c.Topic != nil {
		fmt.Fprintf(b, " of %s", *c.Topic)
	}
	if c.Partition != nil {
		fmt.Fprintf(b, " partition %d", *c.Partition)
	}
	if c.MemberID != nil {
		fmt.Fprintf(b, " of member %s", *c.MemberID)
	}
	switch {
	case c.Field != nil && *c.Field == "id": // topic IDs are random
	case len(c.Before)+len(c.After) > 0:
		fmt.Fprintf(b, ": %v -> %v", c.Before, c.After)
	}
	b.WriteString("\n")
	if c.Reason != nil {
		fmt.Fprintf(b, "    because %s\n", measured.ReplaceAllString(*c.Reason, "$1 some time"))
	}
	fmt.Fprintf(b, "    by %s\n", records(c.Evidence))
	if t := c.Trigger; t != nil {
		fmt.Fprintf(b, "    set off by %s: %s\n", t.Kind, records(t.Evidence))
	}
	text := names.Replace(b.String())
	b.Reset()
	b.WriteString(s.anonymous(text))
}

// measured matches a duration that varies between runs.
var measured = regexp.MustCompile(`(was alive|was last seen|its partitions after|coordinator moved) [0-9.]+ (?:ms|min|s|h|d)(?: [0-9]+ (?:min|s|h))?`)

func records(all []api.Evidence) string {
	var names []string
	for _, e := range all {
		name := e.Record
		if e.Detail != nil && *e.Detail == "tombstone" {
			name += " (tombstone)"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// labels returns a replacer that substitutes client IDs for the random member IDs of real clients.
func (s sceneName) labels(r *api.Rebalance) *strings.Replacer {
	var pairs []string
	for _, m := range r.Members {
		if len(m.MemberID) > 20 {
			pairs = append(pairs, m.MemberID, m.ClientID)
		}
	}
	return strings.NewReplacer(pairs...)
}

// anonymous removes the scene's name prefix from text.
func (s sceneName) anonymous(text string) string { return strings.ReplaceAll(text, string(s)+"-", "") }
