package convert

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/web/api"
)

// TopicProducers returns what the ACLs say about a topic's producers.
func TopicProducers(m *image.MetadataImage, topic string) *api.TopicProducers {
	out := &api.TopicProducers{ACLs: "unknown", Principals: []string{}}
	if m.Provenance().Polled() {
		return out
	}
	var acls []aclset.ACL
	for a := range m.Acls().All() {
		if acl := aclset.ACL(a); acl.AppliesToTopic(topic) {
			acls = append(acls, acl)
		}
	}
	if len(acls) == 0 {
		out.ACLs = "none"
		return out
	}
	set := aclset.Of(acls...)
	isDenied := func(principal string) bool {
		return set.Permits(principal, "", aclset.Write, aclset.Topic, topic) == aclset.Denied
	}
	out.ACLs, out.Principals = "some", api.OrEmpty(slices.DeleteFunc(set.Writers(topic), isDenied))
	if !slices.Contains(out.Principals, aclset.Everyone) {
		return out
	}
	for _, a := range acls {
		if isDenied(a.Principal) {
			out.DeniedPrincipals = append(out.DeniedPrincipals, a.Principal)
		}
	}
	slices.Sort(out.DeniedPrincipals)
	out.DeniedPrincipals = slices.Compact(out.DeniedPrincipals)
	return out
}
