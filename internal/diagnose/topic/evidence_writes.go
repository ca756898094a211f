package topic

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// This file answers why a topic receives fewer messages. No record says who writes a topic, so a change is a cause only if it can
// stop a producer of that topic, and happened when the writes stopped.

// writeCause is a reason for which a topic's producers cannot write.
type writeCause struct {
	// name is a rootcause.Candidate.Cause. principal is set if a broker's log shows whose writes it denies.
	name, principal string
	// clause follows "because". evidence and fix are complete sentences.
	clause, evidence, fix string
	command               kafkacmd.Command
	place                 rootcause.Place
	// isRecorded is set if the metadata log has the change. Otherwise only the broker's log shows it, which any client can forge.
	isRecorded bool
	// isProven is set if both agree.
	isProven bool
	// onlySlows is set for a quota that lets messages through every few minutes, which does not cut off the writes.
	onlySlows bool
	// deniesAll is set if no ACL lets anyone write the topic now, so that the authorizer rejects all but super users.
	deniesAll bool
	// isOver is set if nothing keeps the producers from writing again, so that they may resume by themselves.
	isOver bool
}

// These are the names of the causes.
const (
	writeDenied       = "writeDenied"
	credentialRevoked = "producerCredential"
	producerQuota     = "producerQuota"
	topicSetting      = "topicSetting"
	topicRecreated    = "topicRecreated"
	appendFails       = "appendFails"
)

// maxChangesExamined limits the changes around one topic's onset that concern that topic or its producers.
const maxChangesExamined = 20

// writeChange is a change that can stop some producer. user is the principal of a credential or a quota, or "" if it applies to all.
type writeChange struct {
	engine.Change
	user string
}

// changesForProducers returns them newest first.
func (d *diagnosis) changesForProducers() (all []writeChange) {
	for _, c := range d.Changes() {
		switch {
		case c.Acl != nil, c.Kind == delta.TopicCreated, c.Kind == delta.TopicDeleted, c.Kind == delta.TopicRecreated:
			all = append(all, writeChange{Change: c})
		case c.Kind == delta.ConfigChanged && writeSettings[c.Name] != nil:
			all = append(all, writeChange{Change: c})
		case c.Kind == delta.CredentialChanged && c.New == "": // operators rewrite an unchanged password with a new salt
			all = append(all, writeChange{c, "User:" + c.Resource})
		case c.Kind == delta.QuotaChanged && c.Name == "producer_byte_rate":
			all = append(all, writeChange{c, quotaUser(c)})
		}
	}
	return all
}

func quotaUser(c engine.Change) string {
	for _, part := range engine.QuotaEntity.FindAllStringSubmatch(c.Resource, -1) {
		if name := engine.Unquoted(part[2]); part[1] == "user" && name != nil {
			return "User:" + *name
		}
	}
	return ""
}

// aclsAt returns the ACLs that applied to a topic at a time. Unlike settingsAt, it stays cheap if thousands of ACLs were deleted.
func (d *diagnosis) aclsAt(topic string, at int64) *aclset.Set {
	all := d.checker.traffic
	if all.acls != nil {
		return all.acls.At(topic, at)
	}
	all.acls = new(aclset.TopicHistory)
	for a := range d.Image.Acls().All() {
		all.acls.Add(aclset.ACL(a), never)
	}
	for _, c := range all.changes {
		switch {
		case c.Acl == nil:
		case c.Kind == delta.AclDeleted:
			all.acls.Add(aclset.ACL(*c.Acl), c.At)
		default:
			all.acls.SetCreated(c.Acl.ID, c.At)
		}
	}
	return all.acls.At(topic, at)
}

// findWriteCause returns the change in a period that accounts for a problem of the given kind, or else what the brokers' logs say.
func (d *diagnosis) findWriteCause(s *traffic.Status, onset engine.Period, kind engine.Kind) *writeCause {
	var slowing *writeCause
	for _, c := range d.changesAffecting(s.Topic, onset) {
		cause := d.effectOnWrites(c, s, kind)
		if cause == nil {
			continue
		}
		cause.isRecorded, cause.place = true, rootcause.InCluster
		cause.evidence = engine.JoinSentences("That was "+engine.Ago(c.At)+", when the writes "+verbFor(kind)+".", cause.evidence)
		if !cause.onlySlows {
			return cause
		}
		slowing = cmp.Or(slowing, cause)
	}
	return cmp.Or(slowing, d.refusedWrites(s.Topic, onset.From))
}

// changesAffecting returns the newest changes in a period that concern a topic, or a user that may write it.
func (d *diagnosis) changesAffecting(topic string, during engine.Period) (found []engine.Change) {
	changes := d.checker.traffic.changes
	changes = changes[sort.Search(len(changes), func(i int) bool { return changes[i].At <= during.Until }):]
	if len(changes) == 0 || changes[0].At < during.From {
		return nil
	}
	writers := append(d.aclsAt(topic, during.From-1).Writers(topic), d.aclsAt(topic, during.Until).Writers(topic)...)
	for _, c := range changes {
		if c.At < during.From || len(found) == maxChangesExamined {
			break
		}
		if c.mayAffect(topic, writers) {
			found = append(found, c.Change)
		}
	}
	return found
}

func verbFor(kind engine.Kind) string {
	if kind == topicSilent {
		return "stopped"
	}
	return "dropped"
}

func (c writeChange) mayAffect(topic string, writers []string) bool {
	switch c.Kind {
	case delta.AclCreated, delta.AclDeleted:
		return aclset.ACL(*c.Acl).AppliesToTopic(topic)
	case delta.ConfigChanged:
		return c.Topic == topic || isBrokerResource(c.Resource)
	case delta.TopicCreated, delta.TopicDeleted, delta.TopicRecreated:
		return c.Topic == topic
	case delta.QuotaChanged:
		return mayLimit(c.user, writers)
	}
	return slices.Contains(writers, c.user)
}

// mayLimit reports whether the quota of a user, or of all users if that is "", may apply to a topic with these writers.
func mayLimit(user string, writers []string) bool {
	isOpen := len(writers) == 0 || slices.Contains(writers, aclset.Everyone)
	return isOpen || user == "" || slices.Contains(writers, user)
}

func isBrokerResource(resource string) bool {
	return resource == "default broker" || strings.HasPrefix(resource, "broker ")
}

func (d *diagnosis) effectOnWrites(c engine.Change, s *traffic.Status, kind engine.Kind) *writeCause {
	switch c.Kind {
	case delta.AclCreated, delta.AclDeleted:
		return d.writeRevokedBy(c, s.Topic)
	case delta.CredentialChanged:
		return describeDeletedWriter(c)
	case delta.QuotaChanged:
		return d.writerThrottledBy(c, s, kind)
	case delta.ConfigChanged:
		return d.writesRejectedBy(c, s.Topic)
	}
	if c.At <= s.WatchedSince || c.Kind == delta.TopicCreated && c.At <= s.WrittenAt-minute {
		return nil
	}
	return &writeCause{
		name: topicRecreated, clause: "the topic was deleted and created again", isOver: true,
		fix: "Compare its partitions and settings with the old ones, and restart the producers that have stopped.",
	}
}

// writeRevokedBy returns nil unless an ACL change took WRITE from a principal that had it. Kafka's authorizer checks every request.
func (d *diagnosis) writeRevokedBy(c engine.Change, topic string) *writeCause {
	needed := engine.Permission{Operation: aclset.Write, Kind: aclset.Topic, Name: topic}
	if !needed.MayBeTakenBy(c) {
		return nil
	}
	before, after := d.aclsAt(topic, c.At-1), d.aclsAt(topic, c.At+second) // changes within a second are one replacement
	host := strings.TrimPrefix(c.Acl.Host, "*")
	// A topic without ACLs is open only with allow.everyone.if.no.acl.found, which was set if it was written without them.
	wasOpen := !before.Covers(aclset.Topic, topic)
	may := func(acls *aclset.Set, principal string) bool {
		decision := acls.Permits(principal, host, aclset.Write, aclset.Topic, topic)
		return decision == aclset.Allowed || decision == aclset.NoACL && wasOpen
	}
	principal := c.Acl.Principal
	if c.IsGrant() {
		principal = "" // a principal that no ACL names
	}
	candidates := []string{principal}
	if principal == aclset.Everyone {
		candidates = append(candidates, before.Writers(topic)...)
	}
	lost := slices.IndexFunc(candidates, func(name string) bool { return may(before, name) && !may(after, name) })
	if lost < 0 {
		return nil
	}
	cause := &writeCause{name: writeDenied}
	cause.clause, cause.fix, cause.command = engine.DescribeLoss(needed, c, principal, "producers")
	if denial := d.refusedWrites(topic, c.At-skewOfLogs); denial != nil && denial.name == writeDenied {
		cause.evidence = denial.evidence
		cause.isProven = principal == "" || principal == aclset.Everyone || denial.principal == principal
	}
	current := d.aclsAt(topic, never-1)
	cause.deniesAll = current.Covers(aclset.Topic, topic) && len(current.Writers(topic)) == 0
	if may(current, candidates[lost]) {
		cause.clause, cause.command = "its producers stopped while "+needed.String()+" was revoked", kafkacmd.Command{}
		cause.fix, cause.isOver = "Access has been restored, so restart the producers that have stopped.", true
	}
	return cause
}

// skewOfLogs is how much earlier than the controller's clock a broker's may be.
const skewOfLogs = 10 * second

// describeDeletedWriter describes the deleted credential of a user that may write the topic. Open connections keep working until they
// must authenticate again, so most such changes take effect too late to be found here.
func describeDeletedWriter(c engine.Change) *writeCause {
	return &writeCause{
		name: credentialRevoked, clause: engine.DescribeCredential(c), evidence: "An ACL allowed that user to write the topic.",
		fix: "If that was unintended, create the credential again, and restart the producers that have stopped.",
	}
}

// writerThrottledBy returns nil unless a producer quota was lowered for a user that may write the topic. A broker accepts each request,
// and then delays the next until the quota has covered it. A quota therefore explains a silence for as long as one request can take, and
// cuts off the writes only if one batch takes longer than the shortest unusual silence.
func (d *diagnosis) writerThrottledBy(c engine.Change, s *traffic.Status, kind engine.Kind) *writeCause {
	const batchSize, maxRequestSize = 16 << 10, 1 << 20 // the defaults of the Java client
	rate, err := strconv.ParseFloat(c.New, 64)
	old, hadNone := strconv.ParseFloat(c.Old, 64)
	isLowered := err == nil && (hadNone != nil || rate < old)
	if !isLowered || kind == topicSilent && rate*float64(s.Silence())/second > maxRequestSize {
		return nil
	}
	var of []kafkacmd.Entity
	for _, part := range engine.QuotaEntity.FindAllStringSubmatch(c.Resource, -1) {
		of = append(of, engine.QuotaEntityOf(part[1], engine.Unquoted(part[2])))
	}
	cause := &writeCause{
		name: producerQuota, onlySlows: rate*baseline.MinSilence/second > batchSize,
		clause: fmt.Sprintf("the producer quota of %s was set to %s per second", humanize.Escape(c.Resource), humanize.Size(int64(rate))),
		fix:    "If that was unintended, undo the change.", command: kafkacmd.SetConfig(c.Name, c.Old, of...),
	}
	d.checkIsInForce(c, cause)
	return cause
}

// writeSettings holds, for each setting with which a broker rejects messages, whether a change makes it stricter. An empty value is
// the default, which is not known here.
var writeSettings = map[string]func(before, after string) bool{
	"max.message.bytes": isLowered, "message.max.bytes": isLowered, "segment.bytes": isLowered,
	"message.timestamp.before.max.ms": isLowered, "message.timestamp.after.max.ms": isLowered,
	"message.timestamp.difference.max.ms": isLowered,
	"min.insync.replicas":                 func(before, after string) bool { return after != "" && !isLowered(cmp.Or(before, "0"), after) },
	"cleanup.policy": func(before, after string) bool {
		return strings.Contains(after, "compact") && !strings.Contains(before, "compact")
	},
}

func isLowered(before, after string) bool {
	old, hadNone := strconv.ParseInt(before, 10, 64)
	value, hasNone := strconv.ParseInt(after, 10, 64)
	return hadNone != nil || hasNone != nil || value < old
}

// writesRejectedBy returns nil unless a setting of the topic, or a broker's default for it, became stricter.
func (d *diagnosis) writesRejectedBy(c engine.Change, topic string) *writeCause {
	before, after := *cmp.Or(engine.Unquoted(c.Old), new(string)), *cmp.Or(engine.Unquoted(c.New), new(string))
	if !writeSettings[c.Name](before, after) || !d.canRejectWrites(c, topic, after) {
		return nil
	}
	cause := &writeCause{
		name: topicSetting, clause: humanize.Escape(c.Summary()), command: d.RestoreConfig(c),
		fix: "If that was unintended, restore the setting, and restart the producers that have stopped.",
	}
	if c.Name == "cleanup.policy" {
		cause.evidence = "A compacted topic rejects messages without a key."
	}
	d.checkIsInForce(c, cause)
	return cause
}

// checkIsInForce withdraws the command that undoes a quota or a setting if that has changed again, which the command would overwrite.
func (d *diagnosis) checkIsInForce(c engine.Change, cause *writeCause) {
	all := d.checker.traffic
	if all.lastChanged == nil {
		all.lastChanged = make(map[[2]string]int64)
		for _, other := range slices.Backward(all.changes) {
			all.lastChanged[[2]string{other.Resource, other.Name}] = other.At
		}
	}
	if at := all.lastChanged[[2]string{c.Resource, c.Name}]; at > c.At {
		cause.command = kafkacmd.Command{}
		cause.fix = c.Name + " was changed again " + engine.Ago(at) + ". Check its value, and restart the producers that have stopped."
	}
}

// defaultMessageBytes is the default of message.max.bytes.
const defaultMessageBytes = 1048588

// canRejectWrites excludes a default that the topic overrides, a size limit that was not lowered, and a minimum ISR that the topic has.
func (d *diagnosis) canRejectWrites(c engine.Change, topic, value string) bool {
	if c.Topic == "" && d.overrides(topic, c.Name) {
		return false
	}
	limit, err := strconv.ParseInt(value, 10, 64)
	switch c.Name {
	case "min.insync.replicas": // older brokers reject writes even if it exceeds the number of replicas
		t, _ := d.Topics.ByName(topic)
		for _, p := range t.Partitions() {
			if int64(len(p.Isr)) < limit {
				return true
			}
		}
		return false
	case "max.message.bytes", "message.max.bytes", "segment.bytes":
		if err != nil {
			limit = defaultMessageBytes
		}
		old, err := strconv.ParseInt(*cmp.Or(engine.Unquoted(c.Old), new(string)), 10, 64)
		if err != nil || c.Name == "segment.bytes" {
			old = defaultMessageBytes
		}
		return limit < old
	}
	return value != ""
}

// overrides reports whether a topic has its own value for a setting of the brokers.
func (d *diagnosis) overrides(topic, setting string) bool {
	if setting == "message.max.bytes" {
		setting = "max.message.bytes"
	}
	_, isSet := d.Image.Configs().Get(image.ConfigResource{Type: image.TopicConfig, Name: topic}, setting)
	return isSet
}

// refusedWrites returns what the brokers have logged about a topic's produce requests since a time, or nil. Only a refusal that lasts
// shows why nothing arrives, and one that began long before did not stop the producers that worked.
func (d *diagnosis) refusedWrites(topic string, since int64) *writeCause {
	var last *readings.RefusedWrite
	for _, observers := range d.Readings() {
		all := readings.LogOf(observers).RefusedWrites
		for i := range all {
			r := &all[i]
			isAtOnset := r.Topic == topic && r.Since >= since-TogetherWithin && r.At >= since
			if isAtOnset && (last == nil || cmp.Or(cmp.Compare(r.At, last.At), strings.Compare(r.Principal, last.Principal)) > 0) {
				last = r
			}
		}
	}
	switch {
	case last == nil:
		return nil
	case last.Principal != "":
		principal := humanize.Name(last.Principal)
		return &writeCause{
			name: writeDenied, principal: last.Principal, place: rootcause.InCluster,
			clause:   "the brokers deny " + principal + " WRITE on topic " + humanize.Name(topic),
			evidence: "A broker last denied " + principal + " a write " + engine.Ago(last.At) + ".",
			fix:      "If its producers should use that principal, allow it to write the topic. Otherwise, correct their credentials.",
		}
	}
	cause := &writeCause{
		name: appendFails, clause: "the brokers reject its messages", evidence: "An append last failed " + engine.Ago(last.At) + ".",
		fix: "Search the brokers' logs for \"Error processing append operation\", and fix the exception that follows.",
	}
	if last.Exception != "" {
		cause.clause += " with " + humanize.Name(last.Exception)
		cause.fix = "Change the producers, or the topic setting that the error names."
	}
	return cause
}

// lastDeletedWriter returns a sentence about the latest deleted credential of a user that may write the topic, or "".
func (d *diagnosis) lastDeletedWriter(topic string, before int64) string {
	for _, c := range d.changesAffecting(topic, engine.Period{From: before - engine.DormantChange, Until: before}) {
		if c.Kind != delta.CredentialChanged {
			continue
		}
		_, hasSHA256 := d.Image.Scram().Get(1, c.Resource)
		_, hasSHA512 := d.Image.Scram().Get(2, c.Resource)
		if !hasSHA256 && !hasSHA512 {
			return engine.Ago(c.At) + ", " + engine.DescribeCredential(c) + ", which stops its producers when they reconnect."
		}
	}
	return ""
}

// lastTransactionalChange returns a sentence about the latest ACL change that may have taken a transactional ID from a user that may
// write the topic, or "". No record says which IDs a topic's producers use, so it is only a hint.
func (d *diagnosis) lastTransactionalChange(topic string, around int64) string {
	changes := d.checker.traffic.changes
	changes = changes[sort.Search(len(changes), func(i int) bool { return changes[i].At <= around+TogetherWithin }):]
	var writers []string
	for _, c := range changes {
		if c.At < around-TogetherWithin {
			break
		}
		if c.Acl == nil || c.Acl.ResourceType != aclset.TransactionalID {
			continue
		}
		if writers == nil {
			writers = append(d.aclsAt(topic, around).Writers(topic), aclset.Everyone)
		}
		isTaken := (c.Kind == delta.AclDeleted) != (c.Acl.PermissionType == aclset.Deny)
		if isTaken && slices.Contains(writers, c.Acl.Principal) {
			return engine.Ago(c.At) + ", " + humanize.Name(c.Acl.Principal) + " lost a permission on transactional ID " +
				humanize.Name(c.Acl.ResourceName) + ", which can stop its producers."
		}
	}
	return ""
}
