package group

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// neededPermissions returns what a consumer needs for its group and its affected topics.
func (q *inquiry) neededPermissions() (all []engine.Permission) {
	for _, operation := range []int8{aclset.Read, aclset.Describe} {
		all = append(all, engine.Permission{Operation: operation, Kind: aclset.Group, Name: q.ID})
		for _, name := range q.affectedTopics() {
			all = append(all, engine.Permission{Operation: operation, Kind: aclset.Topic, Name: name})
		}
	}
	return all
}

func (q *inquiry) affectedTopics() []string {
	if len(q.affected) == 0 {
		return q.SubscribedTopics
	}
	return engine.Distinct(q.affected, topicOf)
}

// hosts returns the addresses of the group's recent members, or one empty string if none is known.
func (q *inquiry) hosts() []string {
	if hosts := engine.Distinct(q.recentMembers(), func(m wording.GroupMember) string { return strings.TrimPrefix(m.Host, "/") }); hosts != nil {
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
	for _, at := range []int64{q.Onset.From, q.Now} {
		if tied := q.settingsAt(at).acls().Owners(q.ID); tied != nil {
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
	acls := q.settingsAt(q.Onset.From).acls()
	readers := append(acls.Readers(aclset.Group, q.ID), q.principals()...)
	isOpen := len(readers) == 0 || slices.Contains(readers, aclset.Everyone)
	ownsGroups := acls.OwnsGroups(principal) || q.settingsAt(q.Now).acls().OwnsGroups(principal)
	isShared := principal == anonymous || principal == aclset.Everyone // one application's use of it says nothing about another's
	return slices.Contains(readers, principal) || isOpen && (isShared || !ownsGroups)
}

// anonymous is the principal of every client that does not authenticate.
const anonymous = "User:ANONYMOUS"

// isPlaintextOnly reports whether all listeners of all brokers are known to be PLAINTEXT. Polled metadata has no security protocols.
func (q *inquiry) isPlaintextOnly() (isKnown bool) {
	for b := range q.Image.Cluster().Brokers() {
		if slices.ContainsFunc(b.EndPoints, func(e image.EndPoint) bool { return e.SecurityProtocol != 0 }) {
			return false
		}
		isKnown = isKnown || len(b.EndPoints) > 0
	}
	return isKnown && !q.PolledMetadata
}

var accessLost = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	result, usual := infer.Refuted("No ACL change has taken a permission from the group's principal"), slices.Clip(q.neededPermissions())
	for _, c := range q.ChangesBetween(q.Onset.From-engine.MetadataMaxAge, q.Now, delta.AclCreated, delta.AclDeleted) {
		if c.Acl == nil {
			continue
		}
		acl := aclset.ACL(*c.Acl)
		needs := usual
		if q.mayUse(acl.Principal) && acl.ResourceType != aclset.Group { // many consumers also write
			needs = append(needs, engine.Permission{Operation: aclset.Write, Kind: acl.ResourceType, Name: acl.ResourceName})
		}
		for _, p := range needs {
			isEarlier := c.At < q.Onset.From && (p.Operation != aclset.Describe || c.At < q.lastJoin())
			if isEarlier || !aclset.Of(acl).Covers(p.Kind, p.Name) {
				continue
			}
			switch f := q.lossOf(p, c); {
			case f.Is == infer.True:
				return f
			case f.Text != "" && !result.IsHint:
				result = f
			}
		}
	}
	return result
})

// lossOf returns the zero value unless an ACL change took a permission away that the members may have needed since.
func (q *inquiry) lossOf(p engine.Permission, c engine.Change) fact {
	if !p.MayBeTakenBy(c) {
		return fact{}
	}
	before, after := q.around(c)
	candidates := before.acls().Readers(p.Kind, p.Name)
	if !c.IsGrant() {
		candidates = append(candidates, c.Acl.Principal)
	}
	if q.principals() == nil {
		candidates = append(candidates, "") // a principal that no ACL names
	}
	candidates = engine.Distinct(append(slices.DeleteFunc(candidates, func(name string) bool { return !q.mayUse(name) }),
		q.principals()...), strings.Clone)
	// A resource without ACLs is open only with allow.everyone.if.no.acl.found, which was set if the group worked without them.
	wasOpen := p.Operation != aclset.Write && (!before.acls().Covers(p.Kind, p.Name) || !before.acls().Covers(aclset.Group, q.ID))
	may := func(s settings, principal string) bool {
		return engine.Every(q.hosts(), func(host string) bool {
			decision := s.acls().Permits(principal, host, p.Operation, p.Kind, p.Name)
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
		return p.Kind != aclset.Topic || p.Operation == aclset.Write || of.Topic == p.Name
	}
	covers, isAtOnset := q.coincides(c.At, where(q.affected, needsIt))
	if p.Operation == aclset.Describe && c.At < q.Onset.From {
		covers, isAtOnset = where(q.affected, needsIt), true
	}
	isRestored := may(q.settingsAt(q.Now), lost[0])
	// Kafka's authorizer checks every request, heartbeats included.
	stillWorks := slices.ContainsFunc(q.healthy, needsIt) || p.Kind == aclset.Group && slices.ContainsFunc(q.Members, q.isAlive)
	isOwnTopic := q.isStreams() && strings.HasPrefix(p.Name, q.ID)
	clause, fix, command := engine.DescribeLoss(p, c, lost[0], "members")
	switch hasConsumers := len(ownersOf(q.affected)) > 0 || len(q.Members) > 0 && (q.Symptom == rebalancing || q.Type == groups.Share); {
	case stillWorks && !isRestored && p.Operation != aclset.Write, isRestored && c.At < q.Onset.From:
		return fact{}
	case !isAtOnset || slices.ContainsFunc(had, keepsIt) || p.Operation == aclset.Write && !isOwnTopic:
		return infer.Hinted(engine.Ago(c.At) + ", " + clause + ".")
	case isRestored && (hasConsumers || c.At < q.createdAt()):
		return q.trigger(c.At, p.String()+" was temporarily revoked")
	case isRestored: // Java's consumer throws on an authorization error, and most frameworks then close it
		clause, fix = "its consumers stopped while "+p.String()+" was revoked", "Access has been restored, so restart the consumers that have stopped."
		command = kafkacmd.Command{}
	}
	f := infer.Recorded(clause, q.describeTiming(c)).FixedBy(fix).With(command).In(partitionsOf(covers)).SharedAs(c.Name)
	f.IsAfterRepair = isRestored
	return f
}

var denialLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	for _, e := range q.linesSinceOnset(brokerlog.Denied, q.affectedTopics()...) {
		isOfGroup, isFromMember := e.Topic == "", slices.Contains(q.hosts(), e.Host) || q.hosts()[0] == ""
		needsIt := func(p partition) bool { return isOfGroup || p.Topic == e.Topic }
		covers := where(q.affected, needsIt)
		hasAdvanced := slices.ContainsFunc(q.healthy, needsIt) || slices.ContainsFunc(covers, func(p partition) bool { return q.stopOf(p).From > e.At })
		// A member that is denied its group loses its session. New pods have new addresses.
		mayBeMember := isOfGroup && (len(q.Members) == 0 || q.Symptom == rebalancing && isFromMember) ||
			!isOfGroup && isFromMember && q.mayUse(e.Principal)
		if mayBeMember && !hasAdvanced {
			resource := "topic " + humanize.Name(e.Topic)
			if isOfGroup {
				resource = "group " + humanize.Name(q.ID)
			}
			return infer.Recorded("the broker denies "+humanize.Name(e.Principal)+" "+humanize.Name(strings.ToUpper(e.Operation))+" on "+resource, quote(e)).
				FixedBy("If the group's members use that principal, allow it to read " + resource + ", or remove the " +
					"ACL that denies it. Then restart the members that have stopped.").In(partitionsOf(covers))
		}
	}
	return fact{}
})

var newGroupDenied = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	for _, e := range q.surroundings.brokerLog.DeniedGroups(q.Onset.From, q.Onset.Until+deploymentGap) {
		switch {
		case !slices.Contains(q.groupOwners(), e.Principal) || q.surroundings.hasGroup(e.Group):
		case !q.surroundings.seesGroup(e.Group):
			return infer.Hinted("The group's principal was denied group " + humanize.Name(e.Group) + ", which may be new.").Noting(quote(e))
		default:
			return infer.Recorded("the application now uses the group ID "+humanize.Name(e.Group)+", which it may not read", quote(e))
		}
	}
	return fact{}
})

// lastCredentialChange returns the latest change of a credential that the members may use. A change before the problem is harmless if a
// member has joined since, because that member has authenticated with the credential as it is now.
func (q *inquiry) lastCredentialChange() (last engine.Change, searched period) {
	searched = period{From: max(q.Now-engine.DormantChange, min(q.lastJoin(), cmp.Or(q.Onset.From, q.Now))), Until: q.Now}
	for _, c := range q.ChangesBetween(searched.From, q.Now, delta.CredentialChanged) {
		if c.Old != "" && q.mayUse("User:"+c.Resource) {
			return c, searched
		}
	}
	return last, searched
}

var credentialChanged = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	c, searched := q.lastCredentialChange()
	if c.Change == nil {
		return fact{Is: infer.False, Covers: searched, Text: "No SCRAM credential that the members may use has changed"}
	}
	if c.At < q.lastJoin() {
		return infer.Doubted(engine.Ago(c.At) + ", " + engine.DescribeCredential(c) + ".").
			Noting("A member has joined since, but it may have used an open connection, or be the only one with the new password.")
	}
	// Operators rewrite an unchanged password with a new salt, which looks the same as a new password.
	f := infer.Observed(engine.Ago(c.At) + ", " + engine.DescribeCredential(c) + ".").Noting("Open connections keep working.")
	f.IsHint = q.Onset.Has(c.At) || c.New == ""
	return f
})

var credentialInvalid = infer.NewQuestion(infer.MetadataLog, func(q *inquiry) fact {
	c, _ := q.lastCredentialChange()
	if c.Change == nil || c.At < q.lastJoin() {
		return fact{}
	}
	_, hasSHA256 := q.Image.Scram().Get(1, c.Resource)
	_, hasSHA512 := q.Image.Scram().Get(2, c.Resource)
	f := infer.Recorded(engine.DescribeCredential(c), "That was "+engine.Ago(c.At)+", and no member has joined since.").ForNow().SharedAs(c.Resource)
	isOnlyUser := slices.Equal(q.principals(), []string{"User:" + c.Resource})
	if isOnlyUser {
		f = f.Noting("An ACL allows that user to read the group.")
	}
	failures := slices.DeleteFunc(q.authenticationFailures(), func(e brokerlog.Event) bool { return e.At < c.At })
	if len(failures) > 0 {
		f = f.Noting(quote(failures[0]))
	}
	hasOwnFailures := slices.ContainsFunc(failures, q.isFromOwnHost)
	isInvalid := hasOwnFailures || !hasSHA256 && !hasSHA512
	if isInvalid && isOnlyUser && q.Symptom == cannotJoin {
		return f
	}
	f.Text = q.Ask(credentialChanged).Text
	switch {
	case len(failures) == 0:
		return fact{}
	case !isOnlyUser:
		return f.OnCondition("the members authenticate as " + humanize.Name(c.Resource))
	}
	return f.OnCondition("the failed authentications from " + humanize.Name(failures[0].Host) + " are this group's")
})

// authenticationFailures returns the failures that the brokers have logged for the members' addresses since the problem began, newest first.
func (q *inquiry) authenticationFailures() []brokerlog.Event {
	all := slices.DeleteFunc(slices.Clone(q.surroundings.brokerLog.OfHosts(q.hosts()...)), func(e brokerlog.Event) bool {
		return e.Since < q.Onset.From || e.At <= q.lastJoin()
	})
	slices.Reverse(all)
	return all
}

// isFromOwnHost reports whether no other group has the address of a failed authentication. The line names nothing else, and clients behind
// NAT share an address.
func (q *inquiry) isFromOwnHost(e brokerlog.Event) bool {
	return len(q.others(q.surroundings.neighbors().hosts[e.Host])) == 0
}

var authenticationFailureLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	all := q.authenticationFailures()
	if i := slices.IndexFunc(all, q.isFromOwnHost); i >= 0 {
		return infer.Recorded("the brokers cannot authenticate connections from its host "+humanize.Name(all[i].Host), quote(all[i]))
	}
	if len(all) == 0 {
		return fact{}
	}
	return fact{
		IsPlausible: true, Detail: quote(all[0]),
		Text: "The brokers cannot authenticate some connections from " + humanize.Name(all[0].Host) + ", which other groups use too.",
	}
})

var refusalLogged = infer.NewQuestion(infer.BrokerLog, func(q *inquiry) fact {
	all := q.linesSinceOnset(brokerlog.JoinRefused)
	if len(all) == 0 || all[0].At <= q.lastJoin() {
		return fact{}
	}
	f := infer.Recorded("the coordinator refuses a member ("+humanize.Escape(all[0].Reason)+")", quote(all[0]))
	if all[0].Instance != "" {
		return f.FixedBy("Check whether two consumers have the same group.instance.id. A dead member holds its ID until its session expires.")
	}
	return f.FixedBy("Compare the refused client's group.protocol and assignor with the members' settings.")
})

// linesSinceOnset returns the broker log's events of one kind about the group or the given topics and partitions, newest first.
func (q *inquiry) linesSinceOnset(kind brokerlog.Kind, subjects ...string) []brokerlog.Event {
	all := slices.DeleteFunc(q.surroundings.brokerLog.Of(q.ID, subjects...), func(e brokerlog.Event) bool {
		return e.Kind != kind || e.At < q.Onset.From || q.Onset.From == 0
	})
	slices.Reverse(all)
	return all
}

func quote(e brokerlog.Event) string {
	return "The broker logged " + engine.Ago(e.At) + ": " + humanize.Name(e.Line) + "."
}

// describeTiming returns the evidence that a change coincides with the symptom.
func (q *inquiry) describeTiming(c engine.Change) string {
	if c.At < q.createdAt() {
		return "That was " + engine.Ago(c.At) + ", shortly before the group was created."
	}
	return "That was " + engine.Ago(c.At) + ", when the problem began."
}
