package wording

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// GroupMember identifies a member of a group. Every field except ID may be empty.
type GroupMember struct{ ID, InstanceID, ClientID, Host string }

// MemberInFull names a member by its member ID or instance ID, followed by its client ID and host.
func MemberInFull(m GroupMember) string {
	// A classic member ID starts with the client ID, which need not be repeated.
	name, showsClient := "member "+humanize.Name(m.ID), strings.HasPrefix(m.ID, m.ClientID+"-")
	if m.InstanceID != "" {
		name, showsClient = "static member "+humanize.Name(m.InstanceID), strings.Contains(m.InstanceID, m.ClientID)
	}
	var details []string
	if m.ClientID != "" && !showsClient {
		details = append(details, "client "+humanize.Name(m.ClientID))
	}
	if m.hasHost() {
		details = append(details, "host "+humanize.Host(m.Host))
	}
	return withDetails(name, details)
}

// MemberInBrief returns a short member name that a user will recognize: the instance ID or client ID, and the host.
func MemberInBrief(m GroupMember) string { return m.brief(0) }

// MembersInBrief returns short names for members that appear in the same sentence. Members that would otherwise have
// the same name also get a prefix of their member IDs.
func MembersInBrief(members ...GroupMember) []string {
	alike := make(map[GroupMember][]GroupMember)
	for _, m := range members {
		alike[m.Key()] = append(alike[m.Key()], m)
	}
	idLengths := make(map[GroupMember]int)
	for _, list := range alike {
		// After sorting, the ID that shares the longest prefix with a member's ID is next to it.
		sorting.Func(list, func(a, b GroupMember) int {
			return cmp.Or(slices.Compare(a.uniqueID(), b.uniqueID()), strings.Compare(a.ID, b.ID))
		})
		list = slices.Compact(list)
		for i := 1; i < len(list); i++ {
			length := max(shortIDLength, commonPrefixLength(list[i-1].uniqueID(), list[i].uniqueID())+1)
			idLengths[list[i-1]], idLengths[list[i]] = max(idLengths[list[i-1]], length), length
		}
	}
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.brief(idLengths[m])
	}
	return names
}

// shortIDLength is the minimum number of characters shown of an abbreviated member ID.
const shortIDLength = 6

// Key returns a copy of m with only the fields that MemberInBrief shows. Members with equal keys have the same short
// name. Package departure decides whether they are the same client.
func (m GroupMember) Key() GroupMember {
	switch {
	case m.InstanceID != "":
		return GroupMember{InstanceID: m.InstanceID, Host: m.Host}
	case m.ClientID != "":
		return GroupMember{ClientID: m.ClientID, Host: m.Host}
	}
	return m
}

// brief returns the short name, with up to idLength characters of the member ID.
func (m GroupMember) brief(idLength int) string {
	name := "member " + humanize.Name(m.ID)
	if given := cmp.Or(m.InstanceID, m.ClientID); given != "" {
		name = humanize.Name(given)
	}
	var details []string
	if m.hasHost() {
		details = append(details, humanize.Host(m.Host))
	}
	if id := m.uniqueID(); idLength > 0 {
		details = append(details, "id "+humanize.Name(string(id[:min(len(id), idLength)])))
	}
	return withDetails(name, details)
}

func (m GroupMember) hasHost() bool { return m.Host != "" && m.Host != "/" }

// uniqueID returns the member ID without the prefix that a classic group gives it.
func (m GroupMember) uniqueID() []rune {
	return []rune(strings.TrimPrefix(m.ID, cmp.Or(m.InstanceID, m.ClientID)+"-"))
}

func commonPrefixLength(a, b []rune) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

func withDetails(name string, details []string) string {
	if len(details) == 0 {
		return name
	}
	return name + " (" + strings.Join(details, ", ") + ")"
}

// maxNamedMembers is the maximum number of members that a sentence lists by name. A larger number of members is given
// as a count.
const maxNamedMembers = 3

// namesOrCount lists formatted member names, or counts them if there are too many.
func namesOrCount(names []string) string {
	if len(names) > maxNamedMembers {
		return humanize.Count(len(names), "member")
	}
	return humanize.And(names)
}
