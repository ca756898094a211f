package delta

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// settings returns the changes to features, configs, quotas, ACLs and credentials. The changes never contain secrets.
func (d *Delta) settings() []Change {
	var features, rest []Change
	seen := make(map[image.PartKey]struct{})
	for _, key := range d.changedParts() {
		if _, again := seen[key]; again {
			continue
		}
		seen[key] = struct{}{}
		switch c, changed := d.setting(key); {
		case !changed || c.Old == c.New:
		case c.Kind == FeatureChanged:
			features = append(features, c)
		default:
			rest = append(rest, c)
		}
	}
	// Features come first because they can trigger other changes. For example, enabling eligible leader replicas also
	// sets min.insync.replicas.
	return append(features, withoutRecreatedAcls(rest)...)
}

// withoutRecreatedAcls removes each pair of a deleted and a created ACL that differ only in their IDs, which do not affect access.
func withoutRecreatedAcls(changes []Change) []Change {
	if len(changes) < 2 {
		return changes
	}
	type event struct {
		kind ChangeKind
		acl  image.Acl
	}
	eventOf := func(kind ChangeKind, acl image.Acl) event {
		acl.ID = kafka.UUID{}
		return event{kind, acl}
	}
	unpaired := make(map[event]int)
	for i := range changes {
		if c := &changes[i]; c.Acl != nil {
			unpaired[eventOf(c.Kind, *c.Acl)]++
		}
	}
	return slices.DeleteFunc(changes, func(c Change) bool {
		if c.Acl == nil {
			return false
		}
		opposite := eventOf(AclCreated, *c.Acl)
		if c.Kind == AclCreated {
			opposite.kind = AclDeleted
		}
		unpaired[opposite]--
		return unpaired[opposite] >= 0
	})
}

// changedParts returns the keys of the non-topic metadata items that the delta changed. For a snapshot, these are the
// keys whose records differ between the two images.
func (d *Delta) changedParts() (keys []image.PartKey) {
	if !d.snapshot {
		for i := range d.parts {
			keys = append(keys, d.parts[i].Key)
		}
		return keys
	}
	before := make(map[image.PartKey][]byte)
	eachPart(d.base, func(key image.PartKey, frame []byte) { before[key] = frame })
	eachPart(d.next, func(key image.PartKey, frame []byte) {
		if was, there := before[key]; !there || !bytes.Equal(was, frame) {
			keys = append(keys, key)
		}
		delete(before, key)
	})
	return append(keys, slices.Sorted(maps.Keys(before))...)
}

func eachPart(m *image.MetadataImage, each func(image.PartKey, []byte)) {
	_ = m.WriteParts(func(r record.Message, version int16) error { // cannot fail: stored versions have every field
		if key, ok := image.PartOf(r); ok {
			frame, _ := record.AppendFrame(nil, r, version)
			each(key, frame)
		}
		return nil
	})
}

// setting returns the change to the metadata item identified by key, or false if that item is not a setting.
// The result is also false, or has equal values in Old and New, if the setting is as it was.
func (d *Delta) setting(key image.PartKey) (c Change, ok bool) {
	if name, ok := key.Feature(); ok {
		return Change{Kind: FeatureChanged, Name: name, Old: levelText(d.base, name), New: levelText(d.next, name)}, true
	}
	if config, ok := key.Config(); ok {
		return d.config(&config), true
	}
	if quota, ok := key.Quota(); ok {
		return Change{
			Kind: QuotaChanged, Resource: EntityText(quota.Entity), Name: quota.Key,
			Old: limitText(d.base, &quota), New: limitText(d.next, &quota),
		}, true
	}
	if id, ok := key.Acl(); ok {
		old, was := d.base.Acls().ByID(id)
		if now, is := d.next.Acls().ByID(id); is {
			return Change{Kind: AclCreated, Name: id.String(), New: now.String(), Acl: &now}, !was || old != now
		}
		return Change{Kind: AclDeleted, Name: id.String(), Old: old.String(), Acl: &old}, was
	}
	if mechanism, user, ok := key.Scram(); ok {
		c := Change{Kind: CredentialChanged, Resource: user, Name: image.ScramMechanismName(mechanism)}
		old, was := d.base.Scram().Get(mechanism, user)
		if was {
			c.Old = "set"
		}
		if now, is := d.next.Scram().Get(mechanism, user); is {
			c.New = "set"
			if was && !isSameCredential(&old, &now) {
				c.New = "set anew" // a new salt changes the keys too, so the password may be the same
			}
		}
		return c, true
	}
	return c, false
}

// isSameCredential reports whether a credential was only written again, as Strimzi's User Operator does periodically.
func isSameCredential(a, b *image.ScramCredential) bool {
	hasSameKeys := bytes.Equal(a.StoredKey, b.StoredKey) && bytes.Equal(a.ServerKey, b.ServerKey)
	return hasSameKeys && bytes.Equal(a.Salt, b.Salt) && a.Iterations == b.Iterations
}

func levelText(m *image.MetadataImage, feature string) string {
	level := m.Features().Level(feature)
	if feature == image.MetadataVersionFeature || level == 0 {
		return image.MetadataVersionText(level)
	}
	return strconv.Itoa(int(level))
}

// config returns the change to a config key. For a sensitive config, the change omits the values and shows only whether
// a value is set and whether it was replaced.
func (d *Delta) config(key *image.Config) Change {
	c := Change{Kind: ConfigChanged, Resource: key.ConfigResource.String(), Name: key.Key}
	if key.Type == image.TopicConfig {
		c.Topic = key.Name
	}
	old, was := d.base.Configs().Get(key.ConfigResource, key.Key)
	now, is := d.next.Configs().Get(key.ConfigResource, key.Key)
	secret := record.SensitiveConfig(key.Key)
	switch {
	case was && secret:
		c.Old = "a secret"
	case was:
		c.Old = strconv.Quote(old)
	}
	switch {
	case is && secret && was && old != now:
		c.New = "another secret"
	case is && secret:
		c.New = "a secret"
	case is:
		c.New = strconv.Quote(now)
	}
	return c
}

// OfQuota reports whether the change set or removed quota q.
func (c *Change) OfQuota(q *image.ClientQuota) bool {
	return c.Kind == QuotaChanged && c.Name == q.Key && c.Resource == EntityText(q.Entity)
}

// OfBrokerConfig reports whether the change concerns the dynamic config of broker id, or the default for all brokers.
func (c *Change) OfBrokerConfig(id kafka.NodeID) bool {
	return c.Kind == ConfigChanged && (c.Resource == "default broker" || c.Resource == fmt.Sprint("broker ", id))
}

// EntityText names the entity of a quota, as [Change.Resource] does.
func EntityText(entity []image.QuotaEntity) string {
	var parts []string
	for _, e := range entity {
		if e.Name == nil {
			parts = append(parts, e.Type+" default")
			continue
		}
		parts = append(parts, fmt.Sprintf("%s %q", e.Type, *e.Name))
	}
	return strings.Join(parts, ", ")
}

func limitText(m *image.MetadataImage, key *image.ClientQuota) string {
	q, set := m.ClientQuotas().Get(key.Entity, key.Key)
	if !set {
		return ""
	}
	return strconv.FormatFloat(q.Value, 'f', -1, 64)
}
