package acl

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
)

// MayDescribeToken reports whether the client may see a delegation token. Owners and renewers need no ACL.
func (a *Access) MayDescribeToken(t *image.DelegationToken) bool {
	return t.Owner == a.who.principal || slices.Contains(t.Renewers, a.who.principal) ||
		a.May(OpDescribe, DelegationToken, t.ID) || a.May(OpDescribeTokens, User, t.Owner)
}

// MayDescribeTopicsOf reports whether the client may describe every topic that a group subscribes to. For a streams
// group these are the group's topics; for other types, the topics that the members subscribe to by name.
func (a *Access) MayDescribeTopicsOf(g *groups.Group) bool {
	if a.unrestricted {
		return true
	}
	denied := func(topic string) bool { return !a.May(OpDescribe, Topic, topic) }
	if g.Type == groups.Streams {
		return !slices.ContainsFunc(g.SubscribedTopics, denied)
	}
	for _, m := range g.Members {
		if slices.ContainsFunc(m.SubscribedTopics, denied) {
			return false
		}
	}
	return true
}
