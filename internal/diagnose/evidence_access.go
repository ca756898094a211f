package diagnose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// This file answers whether the members may authenticate, and do what they need. No record holds a group's principal.

const (
	// metadataMaxAge is the default metadata.max.age.ms. A consumer notices that it has lost DESCRIBE only with its next refresh.
	metadataMaxAge = 5 * minute
	// dormantChange is how long a change that affects only new connections is considered. Clients may stay connected for days,
	// and the history is kept for a week.
	dormantChange = 7 * 24 * hour
)

// permission is an operation on a resource.
type permission struct {
	operation, kind int8
	name            string
}

func (p permission) String() string {
	return aclset.OperationName(p.operation) + " on " + aclset.ResourceName(p.kind) + " " + humanize.Name(p.name)
}

// neededPermissions returns what a consumer needs for its group and its affected topics.
func (q *inquiry) neededPermissions() (all []permission) {
	for _, operation := range []int8{aclset.Read, aclset.Describe} {
		all = append(all, permission{operation, aclset.Group, q.ID})
		for _, name := range q.affectedTopics() {
			all = append(all, permission{operation, aclset.Topic, name})
		}
	}
	return all
}

func (q *inquiry) affectedTopics() []string {
	if len(q.affected) == 0 {
		return q.SubscribedTopics
	}
	return distinct(q.affected, topicOf)
}

// hosts returns the addresses of the group's recent members, or one empty string if none is known.
func (q *inquiry) hosts() []string {
	if hosts := distinct(q.recentMembers(), func(m wording.GroupMember) string { return strings.TrimPrefix(m.Host, "/") }); hosts != nil {
		return hosts
	}
	return []string{""}
}

// principals returns the principals that are tied to the group: the only one that the listeners allow, or else its owners.
func (q *inquiry) principals() []string {
	if q.isPlaintextOnly() {
		return []string{anonymous}
	}
	return q.groupOwners()
}

// groupOwners returns the principals that ACLs allowed to read the group before the onset.
func (q *inquiry) groupOwners() []string {
	for _, at := range []int64{q.onset.from, q.now} {
		if tied := q.surroundings.settingsAt(at).acls().Owners(q.ID); tied != nil {
			return tied
		}
	}
	return nil
}

// mayUse reports whether the members may have a principal. If no ACL names the group's readers, that is any principal that ACLs
// do not tie to other groups.
func (q *inquiry) mayUse(principal string) bool {
	if _, isKnown := q.users[principal]; !isKnown {
		q.users[principal] = q.admits(principal)
	}
	return q.users[principal]
}

func (q *inquiry) admits(principal string) bool {
	if q.isPlaintextOnly() {
		return principal == anonymous || principal == aclset.Everyone
	}
	acls := q.surroundings.settingsAt(q.onset.from).acls()
	readers := append(acls.Readers(aclset.Group, q.ID), q.principals()...)
	isOpen := len(readers) == 0 || slices.Contains(readers, aclset.Everyone)
	ownsGroups := acls.OwnsGroups(principal) || q.surroundings.settingsAt(q.now).acls().OwnsGroups(principal)
	isShared := principal == anonymous || principal == aclset.Everyone // one application's use of it says nothing about another's
	return slices.Contains(readers, principal) || isOpen && (isShared || !ownsGroups)
}

// anonymous is the principal of every client that does not authenticate.
const anonymous = "User:ANONYMOUS"

// isPlaintextOnly reports whether all listeners of all brokers are known to be PLAINTEXT. Polled metadata has no security protocols.
func (q *inquiry) isPlaintextOnly() (isKnown bool) {
	for b := range q.surroundings.image.Cluster().Brokers() {
		if slices.ContainsFunc(b.EndPoints, func(e image.EndPoint) bool { return e.SecurityProtocol != 0 }) {
			return false
		}
		isKnown = isKnown || len(b.EndPoints) > 0
	}
	return isKnown && !q.polledMetadata
}

var accessLost = &question{metadataLog, func(q *inquiry) fact {
	result, usual := refuted("No ACL change has taken a permission from the group's principal"), slices.Clip(q.neededPermissions())
	for _, c := range q.changesBetween(q.onset.from-metadataMaxAge, q.now, delta.AclCreated, delta.AclDeleted) {
		if c.Acl == nil {
			continue
		}
		acl := aclset.ACL(*c.Acl)
		needs := usual
		if q.mayUse(acl.Principal) && acl.ResourceType != aclset.Group { // many consumers also write
			needs = append(needs, permission{aclset.Write, acl.ResourceType, acl.ResourceName})
		}
		for _, p := range needs {
			if isEarlier := c.at < q.onset.from && (p.operation != aclset.Describe || c.at < q.lastJoin()); isEarlier || !aclset.Of(acl).Covers(p.kind, p.name) {
				continue
			}
			switch f := q.lossOf(p, c); {
			case f.is == isTrue:
				return f
			case f.text != "" && !result.isHint:
				result = f
			}
		}
	}
	return result
}}

// lossOf returns the zero value unless an ACL change took a permission away that the members may have needed since.
func (q *inquiry) lossOf(p permission, c change) fact {
	before, after := q.surroundings.around(c)
	candidates := before.acls().Readers(p.kind, p.name)
	if isGrant := c.Kind == delta.AclCreated && c.Acl.PermissionType != aclset.Deny; !isGrant {
		candidates = append(candidates, c.Acl.Principal)
	}
	if q.principals() == nil {
		candidates = append(candidates, "") // a principal that no ACL names
	}
	candidates = distinct(append(slices.DeleteFunc(candidates, func(name string) bool { return !q.mayUse(name) }), q.principals()...), strings.Clone)
	// A resource without ACLs is open only with allow.everyone.if.no.acl.found, which was set if the group worked without them.
	wasOpen := p.operation != aclset.Write && (!before.acls().Covers(p.kind, p.name) || !before.acls().Covers(aclset.Group, q.ID))
	may := func(s settings, principal string) bool {
		return every(q.hosts(), func(host string) bool {
			decision := s.acls().Permits(principal, host, p.operation, p.kind, p.name)
			return decision == aclset.Allowed || decision == aclset.NoACL && wasOpen
		})
	}
	had := slices.DeleteFunc(candidates, func(principal string) bool { return !may(before, principal) })
	lost := slices.DeleteFunc(slices.Clone(had), func(principal string) bool { return may(after, principal) })
	if len(lost) == 0 {
		return fact{}
	}
	// Any other principal that may read the group matters only if no ACL ties one that had the permission to it.
	isTied := func(principal string) bool {
		return principal != aclset.Everyone && slices.Contains(q.principals(), principal)
	}
	keepsIt := func(principal string) bool {
		return !slices.Contains(lost, principal) && (isTied(principal) || !slices.ContainsFunc(had, isTied))
	}
	needsIt := func(of partition) bool {
		return p.kind != aclset.Topic || p.operation == aclset.Write || of.Topic == p.name
	}
	covers, isAtOnset := q.coincides(c.at, where(q.affected, needsIt))
	if p.operation == aclset.Describe && c.at < q.onset.from {
		covers, isAtOnset = where(q.affected, needsIt), true
	}
	isRestored := may(q.surroundings.settingsAt(q.now), lost[0])
	// Kafka's authorizer checks every request, heartbeats included.
	stillWorks := slices.ContainsFunc(q.healthy, needsIt) || p.kind == aclset.Group && slices.ContainsFunc(q.Members, q.isAlive)
	isOwnTopic := q.isStreams() && strings.HasPrefix(p.name, q.ID)
	clause, fix, command := describeLoss(p, c, lost[0], "members")
	switch hasConsumers := len(ownersOf(q.affected)) > 0 || len(q.Members) > 0 && (q.symptom == rebalancing || q.Type == groups.Share); {
	case stillWorks && !isRestored && p.operation != aclset.Write, isRestored && c.at < q.onset.from:
		return fact{}
	case !isAtOnset || slices.ContainsFunc(had, keepsIt) || p.operation == aclset.Write && !isOwnTopic:
		return hinted(ago(c.at) + ", " + clause + ".")
	case isRestored && (hasConsumers || c.at < q.createdAt()):
		return q.trigger(c.at, p.String()+" was temporarily revoked")
	case isRestored: // Java's consumer throws on an authorization error, and most frameworks then close it
		clause, fix = "its consumers stopped while "+p.String()+" was revoked", "Access has been restored, so restart the consumers that have stopped."
		command = kafkacmd.Command{}
	}
	f := event(clause, q.describeTiming(c)).fixedBy(fix).with(command).in(covers).sharedAs(c.Name)
	f.isAfterRepair = isRestored
	return f
}

// describeLoss words an ACL change that took a permission away. clients is the plural noun for those that needed it.
func describeLoss(p permission, c change, principal, clients string) (clause, fix string, command kafkacmd.Command) {
	flags := aclset.ACL(*c.Acl).Flags()
	undo := func(verb string) string {
		return "If that was unintended, " + verb + " the ACL, and restart the " + clients + " that have stopped."
	}
	switch {
	case c.Kind == delta.AclDeleted:
		return "the ACL that allowed " + humanize.Name(c.Acl.Principal) + " " + p.String() + " was deleted", undo("restore"), kafkacmd.AddACL(flags)
	case c.Acl.PermissionType == aclset.Deny && (c.Acl.Principal == principal || c.Acl.Principal == aclset.Everyone):
		return "a new ACL denies " + humanize.Name(c.Acl.Principal) + " " + p.String(), undo("remove"), kafkacmd.RemoveACL(flags)
	}
	return aclset.ResourceName(p.kind) + " " + humanize.Name(p.name) + " got its first ACL, which ends the access that " +
		"allow.everyone.if.no.acl.found gave to other principals", "Add an ACL that allows the " + clients + "' principal " + p.String() + ".", command
}

var denialLogged = &question{brokerLog, func(q *inquiry) fact {
	for _, e := range q.linesSinceOnset(brokerlog.Denied, q.affectedTopics()...) {
		isOfGroup, isFromMember := e.Topic == "", slices.Contains(q.hosts(), e.Host) || q.hosts()[0] == ""
		needsIt := func(p partition) bool { return isOfGroup || p.Topic == e.Topic }
		covers := where(q.affected, needsIt)
		hasAdvanced := slices.ContainsFunc(q.healthy, needsIt) || slices.ContainsFunc(covers, func(p partition) bool { return q.stopOf(p).from > e.At })
		// A member that is denied its group loses its session. New pods have new addresses.
		mayBeMember := isOfGroup && (len(q.Members) == 0 || q.symptom == rebalancing && isFromMember) || !isOfGroup && isFromMember && q.mayUse(e.Principal)
		if mayBeMember && !hasAdvanced {
			resource := "topic " + humanize.Name(e.Topic)
			if isOfGroup {
				resource = "group " + humanize.Name(q.ID)
			}
			return event("the broker denies "+humanize.Name(e.Principal)+" "+humanize.Name(strings.ToUpper(e.Operation))+" on "+resource, quote(e)).
				fixedBy("If the group's members use that principal, allow it to read " + resource + ", or remove the " +
					"ACL that denies it. Then restart the members that have stopped.").in(covers)
		}
	}
	return fact{}
}}

var newGroupDenied = &question{brokerLog, func(q *inquiry) fact {
	for _, e := range q.surroundings.brokerLog.DeniedGroups(q.onset.from, q.onset.until+deploymentGap) {
		switch {
		case !slices.Contains(q.groupOwners(), e.Principal) || q.surroundings.hasGroup(e.Group):
		case !q.surroundings.seesGroup(e.Group):
			return hinted("The group's principal was denied group " + humanize.Name(e.Group) + ", which may be new.").noting(quote(e))
		default:
			return event("the application now uses the group ID "+humanize.Name(e.Group)+", which it may not read", quote(e))
		}
	}
	return fact{}
}}

// lastCredentialChange returns the latest change of a credential that the members may use. A change before the problem is harmless if a
// member has joined since, because that member has authenticated with the credential as it is now.
func (q *inquiry) lastCredentialChange() (last change, searched period) {
	searched = period{max(q.now-dormantChange, min(q.lastJoin(), cmp.Or(q.onset.from, q.now))), q.now}
	for _, c := range q.changesBetween(searched.from, q.now, delta.CredentialChanged) {
		if c.Old != "" && q.mayUse("User:"+c.Resource) {
			return c, searched
		}
	}
	return last, searched
}

func describeCredential(c change) string {
	credential := "the " + c.Name + " credential of user " + humanize.Name(c.Resource)
	if c.New == "" {
		return credential + " was deleted"
	}
	return credential + " was rewritten"
}

var credentialChanged = &question{metadataLog, func(q *inquiry) fact {
	c, searched := q.lastCredentialChange()
	if c.Change == nil {
		return fact{is: isFalse, covers: searched, text: "No SCRAM credential that the members may use has changed"}
	}
	if c.at < q.lastJoin() {
		return doubted(ago(c.at) + ", " + describeCredential(c) + ".").
			noting("A member has joined since, but it may have used an open connection, or be the only one with the new password.")
	}
	// Operators rewrite an unchanged password with a new salt, which looks the same as a new password.
	f := observed(ago(c.at) + ", " + describeCredential(c) + ".").noting("Open connections keep working.")
	f.isHint = q.onset.has(c.at) || c.New == ""
	return f
}}

var credentialInvalid = &question{metadataLog, func(q *inquiry) fact {
	c, _ := q.lastCredentialChange()
	if c.Change == nil || c.at < q.lastJoin() {
		return fact{}
	}
	_, hasSHA256 := q.surroundings.image.Scram().Get(1, c.Resource)
	_, hasSHA512 := q.surroundings.image.Scram().Get(2, c.Resource)
	f := event(describeCredential(c), "That was "+ago(c.at)+", and no member has joined since.").forNow().sharedAs(c.Resource)
	isOnlyUser := slices.Equal(q.principals(), []string{"User:" + c.Resource})
	if isOnlyUser {
		f = f.noting("An ACL allows that user to read the group.")
	}
	failures := slices.DeleteFunc(q.authenticationFailures(), func(e brokerlog.Event) bool { return e.At < c.at })
	if len(failures) > 0 {
		f = f.noting(quote(failures[0]))
	}
	hasOwnFailures := slices.ContainsFunc(failures, q.isFromOwnHost)
	isInvalid := hasOwnFailures || !hasSHA256 && !hasSHA512
	if isInvalid && isOnlyUser && q.symptom == cannotJoin {
		return f
	}
	f.text = q.ask(credentialChanged).text
	switch {
	case len(failures) == 0:
		return fact{}
	case !isOnlyUser:
		return f.onCondition("the members authenticate as " + humanize.Name(c.Resource))
	}
	return f.onCondition("the failed authentications from " + humanize.Name(failures[0].Host) + " are this group's")
}}

// authenticationFailures returns the failures that the brokers have logged for the members' addresses since the problem began, newest first.
func (q *inquiry) authenticationFailures() []brokerlog.Event {
	all := slices.DeleteFunc(slices.Clone(q.surroundings.brokerLog.OfHosts(q.hosts()...)), func(e brokerlog.Event) bool {
		return e.Since < q.onset.from || e.At <= q.lastJoin()
	})
	slices.Reverse(all)
	return all
}

// isFromOwnHost reports whether no other group has the address of a failed authentication. The line names nothing else, and clients behind
// NAT share an address.
func (q *inquiry) isFromOwnHost(e brokerlog.Event) bool {
	return len(q.others(q.surroundings.neighbors().hosts[e.Host])) == 0
}

var authenticationFailureLogged = &question{brokerLog, func(q *inquiry) fact {
	all := q.authenticationFailures()
	if i := slices.IndexFunc(all, q.isFromOwnHost); i >= 0 {
		return event("the brokers cannot authenticate connections from its host "+humanize.Name(all[i].Host), quote(all[i]))
	}
	if len(all) == 0 {
		return fact{}
	}
	return fact{
		isPlausible: true, detail: quote(all[0]),
		text: "The brokers cannot authenticate some connections from " + humanize.Name(all[0].Host) + ", which other groups use too.",
	}
}}

var refusalLogged = &question{brokerLog, func(q *inquiry) fact {
	all := q.linesSinceOnset(brokerlog.JoinRefused)
	if len(all) == 0 || all[0].At <= q.lastJoin() {
		return fact{}
	}
	f := event("the coordinator refuses a member ("+humanize.Escape(all[0].Reason)+")", quote(all[0]))
	if all[0].Instance != "" {
		return f.fixedBy("Check whether two consumers have the same group.instance.id. A dead member holds its ID until its session expires.")
	}
	return f.fixedBy("Compare the refused client's group.protocol and assignor with the members' settings.")
}}

// linesSinceOnset returns the broker log's events of one kind about the group or the given topics and partitions, newest first.
func (q *inquiry) linesSinceOnset(kind brokerlog.Kind, subjects ...string) []brokerlog.Event {
	all := slices.DeleteFunc(q.surroundings.brokerLog.Of(q.ID, subjects...), func(e brokerlog.Event) bool {
		return e.Kind != kind || e.At < q.onset.from || q.onset.from == 0
	})
	slices.Reverse(all)
	return all
}

func quote(e brokerlog.Event) string {
	return "The broker logged " + ago(e.At) + ": " + humanize.Name(e.Line) + "."
}

// describeTiming returns the evidence that a change coincides with the symptom.
func (q *inquiry) describeTiming(c change) string {
	if c.at < q.createdAt() {
		return "That was " + ago(c.at) + ", shortly before the group was created."
	}
	return "That was " + ago(c.at) + ", when the problem began."
}
