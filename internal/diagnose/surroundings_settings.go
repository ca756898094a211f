package diagnose

import (
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// settings holds the ACLs, quotas and dynamic configs at one time. Its image has today's topics and brokers.
type settings struct {
	*image.MetadataImage
	acls func() *aclset.Set
}

// settingsAt returns the settings as of a time, by undoing the later changes.
func (s *surroundings) settingsAt(at int64) settings {
	all := s.changes()
	later := all[:sort.Search(len(all), func(i int) bool { return all[i].at <= at })]
	if cached, isCached := s.settings[len(later)]; isCached {
		return cached
	}
	d := delta.New(s.image)
	for _, c := range later {
		if r := undoing(c.Change); r != nil {
			_ = d.Replay(r) // an incomplete history may undo a change twice, which leaves the delta as it is
		}
	}
	m := d.Apply(s.image.Provenance())
	aclChanges := len(slices.DeleteFunc(slices.Clone(later), func(c change) bool { return c.Acl == nil }))
	if s.acls[aclChanges] == nil {
		s.acls[aclChanges] = sync.OnceValue(func() *aclset.Set {
			var acls []aclset.ACL
			for a := range m.Acls().All() {
				acls = append(acls, aclset.ACL(a))
			}
			return aclset.Of(acls...)
		})
	}
	s.settings[len(later)] = settings{m, s.acls[aclChanges]}
	return s.settings[len(later)]
}

// around returns the settings before and after a change. Changes within a second count as one replacement.
func (s *surroundings) around(c change) (before, after settings) {
	return s.settingsAt(c.at - 1), s.settingsAt(c.at + second)
}

// quotaEntity matches one component of the Resource of a quota change.
var quotaEntity = regexp.MustCompile(`([\w-]+) (default|"(?:[^"\\]|\\.)*")`)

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
		for _, part := range quotaEntity.FindAllStringSubmatch(c.Resource, -1) {
			r.Entity = append(r.Entity, record.EntityData{EntityType: part[1], EntityName: unquoted(part[2])})
		}
		return r
	case c.Kind == delta.ConfigChanged:
		kind, name, _ := strings.Cut(strings.TrimPrefix(c.Resource, "default "), " ")
		types := map[string]int8{"topic": image.TopicConfig, "broker": image.BrokerConfig, "group": image.GroupConfig}
		return &record.ConfigRecord{ResourceType: types[kind], ResourceName: name, Name: c.Name, Value: unquoted(c.Old)}
	}
	return nil
}

// unquoted returns nil unless the text is a quoted string.
func unquoted(text string) *string {
	if value, err := strconv.Unquote(text); err == nil {
		return &value
	}
	return nil
}
