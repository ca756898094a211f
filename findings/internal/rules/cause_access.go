package rules

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/aclset"
	"github.com/kraftside/kraftside/internal/brokerlog"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/kafka"
)

var _ = defineCause(cause{
	Name: "accessRevoked", Title: "an ACL change", Origin: inCluster, Rank: 10, Symptoms: symptoms{stalled, cannotJoin, rebalancing},
	Evidence: "When the problem began, a principal that may read the group lost READ on the group or on an affected topic, and " +
		"the group has not advanced there since. Kafka's standard authorizer checks every request. If access has " +
		"been restored, the members must have left.",
	Confirm: "Search the client's log for an authorization error, or the broker's authorizer log for a denied request.",
	Test:    (*inquiry).testAccessRevoked,
})

var _ = defineCause(cause{
	Name: "credentialChanged", Title: "a SCRAM credential change", Origin: inCluster, Rank: 20, Symptoms: symptoms{stalled, cannotJoin},
	Evidence: "The SCRAM credential of a user that may read the group was deleted or replaced, and no member has joined since. " +
		"Open connections keep working, so the change may be days old.",
	Confirm: "Search the client's log for an authentication error.",
	Test:    (*inquiry).testCredentialChanged,
})

// resource is a topic or a group, as ACLs name it.
type resource struct {
	kind int8
	name string
}

func (r resource) String() string {
	if r.kind == aclset.Group {
		return "group " + human.Name(r.name)
	}
	return "topic " + human.Name(r.name)
}

func (q *inquiry) testAccessRevoked() outcome {
	changes := slices.DeleteFunc(q.recentChanges(delta.AclCreated, delta.AclDeleted), func(c change) bool { return c.Acl == nil })
	result := q.noChange("No ACL change took READ on the group or on an affected topic away when the problem began.")
	for _, r := range q.neededResources() {
		inScope := func(p place) bool { return r.kind == aclset.Group || p.Topic == r.name }
		if slices.ContainsFunc(q.healthy, inScope) {
			continue
		}
		for _, c := range changes {
			covers := q.explainedBy(c, where(q.affected, inScope))
			if q.symptom != rebalancing && len(q.affected) > 0 && len(covers) == 0 {
				continue
			}
			if because, remedy := q.lockout(q.access(), c, r); because != "" {
				evidence := "No record holds a group's principal."
				if e := q.lastLine(brokerlog.Denied, q.mayDenyMember); e != nil {
					evidence = q.quote(e)
				}
				return supported(because, q.describeTiming(c)+" "+evidence, remedy).in(covers).sharedAs(c.Name)
			}
			if o := q.testRevertedLockout(c, r); o.verdict != "" {
				result = o.in(covers)
			}
		}
	}
	return result
}

// testRevertedLockout tests an ACL change that no longer denies access. Java's consumer throws on an authorization error instead
// of retrying, and most frameworks then close it, so restoring the ACL does not end the outage.
func (q *inquiry) testRevertedLockout(c change, r resource) outcome {
	if !aclset.Of(aclset.ACL(*c.Acl)).Covers(r.kind, r.name) {
		return outcome{}
	}
	because, _ := q.lockout(q.accessAfter(c), c, r)
	const remedy = "Access has been restored, so restart the consumers that have stopped."
	hasRunningConsumers := q.symptom == rebalancing || q.Type == groups.Share && len(q.Members) > 0 || len(ownersOf(q.affected)) > 0
	switch {
	case because == "":
		return outcome{}
	case hasRunningConsumers || c.at < q.createdAt():
		return q.triggeredAt(c.at, "access to "+r.String()+" was temporarily revoked", remedy)
	}
	return supported("its consumers stopped while an ACL change denied them access to "+r.String(),
		q.describeTiming(c)+" Many applications treat an authorization error as fatal.", remedy).sharedAs(c.Name)
}

// accessAfter returns the group's access just after a change. Changes within a second count as one replacement.
func (q *inquiry) accessAfter(c change) access {
	then := make(map[kafka.UUID]aclset.ACL)
	for a := range q.surroundings.image.Acls().All() {
		then[a.ID] = aclset.ACL(a)
	}
	for _, later := range q.changesBetween(c.at+second+1, never, delta.AclCreated, delta.AclDeleted) {
		if later.Acl != nil && later.Kind == delta.AclCreated {
			delete(then, later.Acl.ID)
		} else if later.Acl != nil {
			then[later.Acl.ID] = aclset.ACL(*later.Acl)
		}
	}
	return access{aclset.Of(slices.Collect(maps.Values(then))...), q.ID}
}

// neededResources returns the group and its affected topics.
func (q *inquiry) neededResources() []resource {
	topics := distinct(q.affected, topicOf)
	if len(topics) == 0 {
		topics = q.SubscribedTopics
	}
	all := []resource{{aclset.Group, q.ID}}
	for _, name := range topics {
		all = append(all, resource{aclset.Topic, name})
	}
	return all
}

// lockout describes how an ACL change has taken READ on a resource away from a principal that the group may use. It returns empty
// strings if the change has not.
func (q *inquiry) lockout(a access, c change, r resource) (because, remedy string) {
	one, principal := aclset.Of(aclset.ACL(*c.Acl)), c.Acl.Principal
	who := human.Name(principal)
	for _, host := range q.hosts() {
		alone, current := one.Read(principal, host, r.kind, r.name), a.acls.Read(principal, host, r.kind, r.name)
		switch isOurs := a.mayUse(principal) || r.kind == aclset.Group; {
		case alone == aclset.NoACL: // the ACL is for another resource
		case c.Kind == delta.AclDeleted:
			if alone == aclset.Allowed && current != aclset.Allowed && isOurs && !a.othersMayRead(principal, host, r) {
				return "the ACL that allowed " + who + " to read " + r.String() + " was deleted",
					"If that was unintended, run kafka-acls.sh --add " + aclset.ACL(*c.Acl).Flags() + ", and restart the members that have stopped."
			}
		case alone == aclset.Denied && current == aclset.Denied && isOurs:
			return "a new ACL denies " + who + " READ on " + r.String(),
				"If that was unintended, run kafka-acls.sh --remove " + aclset.ACL(*c.Acl).Flags() + ", and restart the members that have stopped."
		case !a.allMayRead(host, r) && q.isFirstACL(c, r):
			return r.String() + " got its first ACL, which ends the access that allow.everyone.if.no.acl.found gave to other principals",
				"Allow the group's principal to read " + r.String() + " with kafka-acls.sh --add."
		}
	}
	return "", ""
}

// isFirstACL reports whether a change created an ACL for a resource that had none before the problem began.
func (q *inquiry) isFirstACL(c change, r resource) bool {
	isNew := make(map[kafka.UUID]bool)
	for _, later := range q.changesBetween(q.earliest, never, delta.AclCreated, delta.AclDeleted) {
		if later.Acl == nil || later.Kind == delta.AclDeleted && aclset.Of(aclset.ACL(*later.Acl)).Covers(r.kind, r.name) {
			return false
		}
		isNew[later.Acl.ID] = true
	}
	return c.Kind == delta.AclCreated && !aclsOf(q.surroundings.image, isNew).Covers(r.kind, r.name)
}

// hosts returns the hosts of the group's current or last members, or one empty string if none is known.
func (q *inquiry) hosts() (hosts []string) {
	for _, m := range q.recentMembers() {
		hosts = append(hosts, m.Host)
	}
	if slices.Sort(hosts); hosts == nil {
		return []string{""}
	}
	return slices.Compact(hosts)
}

func (q *inquiry) testCredentialChanged() outcome {
	if q.isConnected() {
		return ruledOut("The members are connected to the leaders of the stalled partitions.")
	}
	// A member that joined later has authenticated with the credential as it is now.
	since := max(q.now-dormantChange, q.lastJoin())
	for _, c := range q.changesBetween(since, q.latest, delta.CredentialChanged) {
		principal, done := "User:"+c.Resource, "replaced"
		if c.Old == "" || !q.access().mayUse(principal) {
			continue
		}
		if c.New == "" {
			done = "deleted"
		}
		fact := fmt.Sprintf("the %s credential of user %s was %s", c.Name, human.Name(c.Resource), done)
		ago := human.Seconds(q.now-c.at) + " ago"
		switch {
		case !slices.Contains(q.access().principals(), principal):
			o := cannotTell("No ACL shows the group's principal, but " + fact + " " + ago + ".")
			o.isSuspect = q.symptom == cannotJoin || c.at >= q.earliest
			return o
		case q.symptom != cannotJoin:
			return suspect("The members are connected to the coordinator, but " + fact + " " + ago + ".")
		}
		return supported(fact, "That was "+ago+", and no member has joined since. An ACL allows that user to read the group.",
			"Give the application valid credentials, or restore them with kafka-configs.sh --entity-type users.").sharedAs(c.Resource)
	}
	return q.noChange("No SCRAM credential that the group may use has changed since a member last joined.")
}
