package imagediff

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/metadatalog/record"
)

const redacted = wire.Redacted

func features(m *image.MetadataImage) (all []object) {
	for l := range m.Features().All() {
		f := plain("", l.Level)
		if name := image.MetadataVersionName(l.Level); l.Name == image.MetadataVersionFeature && name != "" {
			f.text = fmt.Sprintf("%d (%s)", l.Level, name)
		}
		all = append(all, object{
			key:      l.Name,
			identity: Change{Part: Features, Name: l.Name},
			name:     humanize.Name(l.Name),
			added:    "set to", removed: "removed, was",
			fields: []field{f},
		})
	}
	return all
}

func configs(m *image.MetadataImage) (all []object) {
	for c := range m.Configs().All() {
		name := c.Kind()
		if c.Name != "" {
			name += " " + humanize.Name(c.Name)
		}
		f := field{value: c.Value, shown: c.Value, text: humanize.Name(c.Value)}
		if record.SensitiveConfig(c.Key) {
			f = secret("", c.Value)
		}
		all = append(all, object{
			key:      image.Config{ConfigResource: c.ConfigResource, Key: c.Key},
			identity: Change{Part: Configs, Resource: c.ConfigResource.String(), Name: c.Key},
			name:     name + ": " + humanize.Name(c.Key),
			added:    "set to", removed: "removed, was",
			fields: []field{f},
		})
	}
	return all
}

func quotas(m *image.MetadataImage) (all []object) {
	for q := range m.ClientQuotas().All() {
		number := json.RawMessage(wire.AppendJavaDouble(nil, q.Value))
		entity := entityName(q.Entity)
		all = append(all, object{
			key:      string(quotaKey(&q)),
			identity: Change{Part: Quotas, Resource: entity, Name: q.Key},
			name:     entity + ": " + humanize.Name(q.Key),
			added:    "set to", removed: "removed, was",
			fields: []field{{value: q.Value, shown: number, text: strings.Trim(string(number), `"`)}},
		})
	}
	return all
}

// quotaKey returns a unique key for a quota. Entity display names can be ambiguous.
func quotaKey(q *image.ClientQuota) (key []byte) {
	key = strconv.AppendQuote(key, q.Key)
	for _, e := range q.Entity {
		key = strconv.AppendQuote(key, e.Type)
		if e.Name != nil {
			key = strconv.AppendQuote(append(key, '='), *e.Name)
		}
	}
	return key
}

// entityName formats a quota entity, such as "user alice, client-id default".
func entityName(entity []image.QuotaEntity) string {
	var parts []string
	for _, e := range entity {
		switch {
		case e.Name == nil:
			parts = append(parts, humanize.Name(e.Type)+" default")
		case *e.Name == "default": // a literal name, not the default entity
			parts = append(parts, humanize.Name(e.Type)+` "default"`)
		default:
			parts = append(parts, humanize.Name(e.Type)+" "+humanize.Name(*e.Name))
		}
	}
	return strings.Join(parts, ", ")
}

func acls(m *image.MetadataImage) (all []object) {
	for a := range m.Acls().All() {
		safe := a
		safe.Principal, safe.ResourceName, safe.Host = humanize.Name(a.Principal), humanize.Name(a.ResourceName),
			humanize.Name(a.Host)
		rule := safe.String()
		all = append(all, object{
			key:      a.ID,
			identity: Change{Part: Acls, Name: a.ID.String(), Resource: a.Resource() + " " + a.ResourceName},
			name:     "ACL " + a.ID.String(),
			added:    "added:", removed: "removed:",
			fields: []field{{value: a, shown: rule, text: rule}},
		})
	}
	return all
}

func credentials(m *image.MetadataImage) (all []object) {
	for c := range m.Scram().All() {
		mechanism := image.ScramMechanismName(c.Mechanism)
		all = append(all, object{
			key:      [2]any{c.Mechanism, c.User},
			identity: Change{Part: Scram, Resource: c.User, Name: mechanism},
			name:     "user " + humanize.Name(c.User) + ": " + mechanism + " credential",
			added:    "added", removed: "removed",
			fields: []field{
				plain("iterations", c.Iterations),
				secret("keys", [3]string{string(c.Salt), string(c.StoredKey), string(c.ServerKey)}),
			},
		})
	}
	return all
}

func tokens(m *image.MetadataImage) (all []object) {
	for t := range m.DelegationTokens().All() {
		renewers := append([]string{}, t.Renewers...)
		all = append(all, object{
			key:      t.ID,
			identity: Change{Part: Tokens, Name: t.ID},
			name:     "token " + humanize.Name(t.ID),
			added:    "issued", removed: "removed",
			fields: []field{
				{name: "owner", value: t.Owner, shown: t.Owner, text: humanize.Name(t.Owner)},
				{name: "requester", value: t.Requester, shown: t.Requester, text: humanize.Name(t.Requester)},
				{name: "renewers", value: renewers, shown: renewers, text: rackList(renewers)},
				timestamp("issuedAt", t.IssuedAt), timestamp("expiresAt", t.ExpiresAt), timestamp("maxAt", t.MaxAt),
			},
		})
	}
	return all
}

// timestamp returns a field for a time in Unix milliseconds. Its text uses the JSON time format, in UTC, because
// summaries are built without knowing the user's time zone.
func timestamp(name string, ms int64) field {
	text, _ := humanize.Time(ms).MarshalJSON() // cannot fail
	return field{name: name, value: ms, shown: humanize.Time(ms), text: strings.Trim(string(text), `"`)}
}

func producerIDs(m *image.MetadataImage) []object {
	next := m.NextProducerID()
	if next < 0 {
		return nil
	}
	return []object{{
		key:      ProducerIDs,
		identity: Change{Part: ProducerIDs},
		name:     "next producer ID",
		added:    "is", removed: "removed, was",
		fields: []field{plain("", next)},
	}}
}
