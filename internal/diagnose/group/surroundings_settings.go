package group

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/metadatalog/record"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
)

// settings holds the ACLs, quotas and dynamic configs at one time. Its image has today's topics and brokers.
type settings struct {
	*image.MetadataImage
	acls func() *aclset.Set
}

// settingsAt returns the settings as of a time, by undoing the later changes.
func (d *diagnosis) settingsAt(at int64) settings {
	all := d.Changes()
	later := all[:sort.Search(len(all), func(i int) bool { return all[i].At <= at })]
	if cached, isCached := d.surroundings.settingsCache[len(later)]; isCached {
		return cached
	}
	undone := delta.New(d.Image)
	for _, c := range later {
		if r := undoing(c.Change); r != nil {
			_ = undone.Replay(r) // an incomplete history may undo a change twice, which leaves the delta as it is
		}
	}
	m := undone.Apply(d.Image.Provenance())
	aclChanges := len(slices.DeleteFunc(slices.Clone(later), func(c engine.Change) bool { return c.Acl == nil }))
	if d.surroundings.aclCache[aclChanges] == nil {
		d.surroundings.aclCache[aclChanges] = sync.OnceValue(func() *aclset.Set {
			var acls []aclset.ACL
			for a := range m.Acls().All() {
				acls = append(acls, aclset.ACL(a))
			}
			return aclset.Of(acls...)
		})
	}
	d.surroundings.settingsCache[len(later)] = settings{m, d.surroundings.aclCache[aclChanges]}
	return d.surroundings.settingsCache[len(later)]
}

// around returns the settings before and after a change. Changes within a second count as one replacement.
func (d *diagnosis) around(c engine.Change) (before, after settings) {
	return d.settingsAt(c.At - 1), d.settingsAt(c.At + second)
}

// undoing returns the record that reverts a change of an ACL, a quota or a config, or nil.
func undoing(c *delta.Change) record.Message {
	switch a := c.Acl; {
	case c.Kind == delta.AclCreated && a != nil:
		return &record.RemoveAccessControlEntryRecord{ID: a.ID}
	case c.Kind == delta.AclDeleted && a != nil:
		return &record.AccessControlEntryRecord{
			ID: a.ID, ResourceType: a.ResourceType, ResourceName: a.ResourceName, PatternType: a.PatternType,
			Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
		}
	case c.Kind == delta.QuotaChanged:
		value, err := strconv.ParseFloat(c.Old, 64)
		r := &record.ClientQuotaRecord{Key: c.Name, Value: value, Remove: err != nil}
		for _, part := range engine.QuotaEntity.FindAllStringSubmatch(c.Resource, -1) {
			r.Entity = append(r.Entity, record.EntityData{EntityType: part[1], EntityName: engine.Unquoted(part[2])})
		}
		return r
	case c.Kind == delta.ConfigChanged:
		kind, name, _ := strings.Cut(strings.TrimPrefix(c.Resource, "default "), " ")
		types := map[string]int8{"topic": image.TopicConfig, "broker": image.BrokerConfig, "group": image.GroupConfig}
		return &record.ConfigRecord{ResourceType: types[kind], ResourceName: name, Name: c.Name, Value: engine.Unquoted(c.Old)}
	}
	return nil
}
