package web

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// groupList is a page of encoded groups, or one sidecar's part of a page.
type groupList struct {
	broker kafka.NodeID   // the local broker of the sidecar that this part comes from
	groups []encodedGroup // sorted by ID
	more   bool           // more groups follow the last one
	api.Completeness
}

type encodedGroup struct {
	id   string
	at   api.ReadAt
	json json.RawMessage
}

// ownGroups returns up to a page of the groups that v is responsible for. describe returns the response value for a
// group and the offsets that it reflects, or nil to skip the group.
func ownGroups(v *pipeline.View, p page, describe func(*pipeline.Group) (any, api.ReadAt)) (*groupList, error) {
	out, bytes := &groupList{broker: v.NodeID}, 0
	from := p.after
	if p.only != nil {
		from = max(from, *p.only)
	}
	for g := range v.GroupsFrom(from) {
		if p.only != nil && g.ID != *p.only {
			break
		}
		if p.hasAfter && g.ID == p.after || !v.Answers(g) {
			continue
		}
		one, at := describe(g)
		if one == nil {
			continue
		}
		if len(out.groups) == p.limit || bytes >= p.bytes {
			out.more = true
			break
		}
		encoded, err := json.Marshal(one)
		if err != nil {
			return nil, err
		}
		out.groups = append(out.groups, encodedGroup{id: g.ID, at: at, json: encoded})
		bytes += len(encoded)
	}
	return out, nil
}

var (
	errOrder = errors.New("invalid response: the groups are not sorted")
	errEmpty = errors.New("invalid response: received an empty page before the last page")
)

// parseGroups parses and validates a peer's part of the page.
func parseGroups(a answer, p page) (*groupList, error) {
	var parsed api.Groups[json.RawMessage]
	if err := json.Unmarshal(a.body, &parsed); err != nil {
		return nil, err
	}
	out := &groupList{broker: a.peer.broker, more: parsed.Next != "", Completeness: parsed.Completeness}
	for _, raw := range parsed.Groups {
		g, err := parseGroup(raw)
		if err != nil {
			return nil, err
		}
		out.groups = append(out.groups, g)
	}
	// The merge compares only the first group of each part, so an unsorted part would make it drop groups.
	first := p.hasAfter && len(out.groups) > 0 && out.groups[0].id <= p.after
	if first || !slices.IsSortedFunc(out.groups, func(a, b encodedGroup) int { return strings.Compare(a.id, b.id) }) {
		return nil, errOrder
	}
	// The next page starts after this page's last group, so there must be one.
	if out.more && len(out.groups) == 0 {
		return nil, errEmpty
	}
	return out, nil
}

func parseGroup(raw []byte) (encodedGroup, error) {
	var head struct {
		Group  string     `json:"group"`
		ReadAt api.ReadAt `json:"readAt"`
	}
	err := json.Unmarshal(raw, &head)
	return encodedGroup{id: head.Group, at: head.ReadAt, json: raw}, err
}

// page merges the parts of a page of groups, without the groups of superseded sidecars.
func (o *outcome) page(parts []*groupList, p page) api.Groups[json.RawMessage] {
	return o.merge(parts, p).encoded()
}

func (o *outcome) merge(parts []*groupList, p page) *groupList {
	for _, part := range parts {
		if o.Superseded(part.broker) {
			part.groups, part.more = nil, false
		}
	}
	merged := mergeGroups(parts, p)
	o.complete(&merged.Completeness)
	return merged
}

// mergeGroups merges the sidecars' lists of groups into one page. The page ends as soon as a truncated list runs out,
// because that sidecar's later groups are unknown.
func mergeGroups(parts []*groupList, p page) *groupList {
	out, bytes := &groupList{}, 0
	rest := make([][]encodedGroup, len(parts))
	for i, part := range parts {
		rest[i] = part.groups
		merge.Completeness(&out.Completeness, part.Completeness)
	}
	for {
		for i, part := range parts {
			// This part's next group may sort before the remaining groups of the other parts.
			if len(rest[i]) == 0 && part.more {
				out.more = true
				return out
			}
		}
		best, found := takeFirst(rest)
		if !found {
			return out
		}
		if len(out.groups) == p.limit || bytes >= p.bytes {
			out.more = true
			return out
		}
		out.groups = append(out.groups, best)
		bytes += len(best.json)
	}
}

// takeFirst removes the group with the lowest ID from every list that has it, and returns its newest version. While a
// coordinator moves, two sidecars may report the same group, because one has not seen the move yet.
func takeFirst(rest [][]encodedGroup) (best encodedGroup, found bool) {
	for _, groups := range rest {
		if len(groups) > 0 && (!found || groups[0].id < best.id) {
			best, found = groups[0], true
		}
	}
	for i, groups := range rest {
		if len(groups) == 0 || groups[0].id != best.id {
			continue
		}
		if groups[0].at.After(best.at) {
			best = groups[0]
		}
		rest[i] = groups[1:]
	}
	return best, found
}

// encoded converts the page to its response type.
func (l *groupList) encoded() api.Groups[json.RawMessage] {
	out := api.Groups[json.RawMessage]{Groups: []json.RawMessage{}, Completeness: l.Completeness}
	for _, g := range l.groups {
		out.Groups = append(out.Groups, g.json)
	}
	out.Next = l.nextToken()
	return out
}

// nextToken returns the token of the next page, or "" if this page is the last.
func (l *groupList) nextToken() string {
	if !l.more {
		return ""
	}
	return newToken(l.groups[len(l.groups)-1].id)
}
