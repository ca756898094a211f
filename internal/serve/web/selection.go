package web

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/web/api"
)

// selection holds the parameters that peers of earlier releases ignore. The zero value selects all groups.
type selection struct {
	selector *groupfilter.Selector
	topic    string
}

// parseSelector parses the parameters that select groups by their findings and labels. Each may be repeated.
func parseSelector(q url.Values) (*groupfilter.Selector, error) {
	list := func(name string) string { return strings.Join(q[name], ",") }
	selector, err := groupfilter.ParseSelector(list("severity"), list("kind"), list("label"))
	if err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return selector, nil
}

// reselect marks the groups in a peer's part of a page that the selector rejects, because a peer of an earlier release
// ignores the selector. The marked groups must take part in the merge, since they show how far the peer's list reaches.
func (l *groupList) reselect(selector *groupfilter.Selector, from peer) error {
	if selector == nil {
		return nil
	}
	mayLackGroups := false
	for i := range l.groups {
		var g struct { // the fields of an api.Group or an api.Summary
			Labels       map[string]string
			Diagnosis    *api.Diagnosis
			Problem      *api.Finding
			FindingKinds []string
		}
		if err := json.Unmarshal(l.groups[i].json, &g); err != nil {
			return err
		}
		if g.FindingKinds != nil {
			continue // a release that sends this field applies the selector
		}
		d := g.Diagnosis
		if g.Problem != nil {
			d = &api.Diagnosis{Findings: []api.Finding{*g.Problem}}
		}
		l.groups[i].rejected = !selector.Selects(g.Labels, d)
		mayLackGroups = mayLackGroups || l.groups[i].rejected && g.Diagnosis == nil && selector.NeedsAllFindings()
	}
	if mayLackGroups {
		l.Missing = append(l.Missing, api.Missing{Broker: from.broker, Host: from.host,
			Error: "the instance is too old to filter this list by every finding, so matching groups may be missing"})
	}
	return nil
}

// reselectByTopic is like reselect for the parameter topic. The entries of an earlier release do not show all of a group's topics.
func (l *groupList) reselectByTopic(topic string, from peer) error {
	mayLackGroups := false
	for i := 0; topic != "" && i < len(l.groups); i++ {
		var g struct { // the fields of an api.Group or an api.Summary
			UsesTopic        string
			SubscribedTopics []string
			TopicLags        map[string]api.Lag
		}
		if err := json.Unmarshal(l.groups[i].json, &g); err != nil {
			return err
		}
		_, hasLag := g.TopicLags[topic]
		if g.UsesTopic == "" && !hasLag && !slices.Contains(g.SubscribedTopics, topic) {
			l.groups[i].rejected, mayLackGroups = true, true
		}
	}
	if mayLackGroups {
		l.Missing = append(l.Missing, api.Missing{Broker: from.broker, Host: from.host, Error: api.TooOldForTopicFilter})
	}
	return nil
}

// dropRejected removes the rejected groups from a merged page, and then cuts the page to the limit.
func (l *groupList) dropRejected(limit int) {
	l.groups = slices.DeleteFunc(l.groups, func(g encodedGroup) bool { return g.rejected })
	if len(l.groups) > limit {
		l.groups, l.more = l.groups[:limit], true
	}
}
