// Package imagediff compares two metadata images and reports the differences as text or JSON. It also loads the image
// for a snapshot, or for a log directory at a given offset.
//
// Two images have no differences if and only if image.MetadataImage.Equal returns true. Secrets are never shown: for a
// credential or sensitive config, the report says only that it changed.
package imagediff

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// Part is the kind of metadata object that changed between two images.
type Part string

// These are the kinds of metadata objects, in the order in which their changes are listed.
const (
	Features    Part = "feature"
	Brokers     Part = "broker"
	Controllers Part = "controller"
	Voters      Part = "voter"
	Topics      Part = "topic"
	Partitions  Part = "partition"
	Configs     Part = "config"
	Quotas      Part = "quota"
	Acls        Part = "acl"
	Scram       Part = "scram"
	Tokens      Part = "token"
	ProducerIDs Part = "producerIds"
)

// Action says what happened to a metadata object between two images.
type Action string

// These are the possible actions. Recreated applies only to topics, and means that the name exists in both images with
// different IDs.
const (
	Added     Action = "added"
	Removed   Action = "removed"
	Changed   Action = "changed"
	Recreated Action = "recreated"
)

// Change is one difference between two metadata images.
type Change struct {
	Part   Part   `json:"part"`
	Action Action `json:"action"`
	// Topic, TopicID and Partition identify a topic or partition, and Node identifies a broker or controller. Resource
	// is the subject of a config, quota or ACL, or the user of a SCRAM credential. Name is a feature name, a config or
	// quota key, a SCRAM mechanism, or an ACL or token ID.
	Topic     string        `json:"topic,omitempty"`
	TopicID   kafka.TopicID `json:"topicId,omitzero"`
	Partition *int32        `json:"partition,omitempty"`
	Node      *kafka.NodeID `json:"nodeId,omitempty"`
	Resource  string        `json:"resource,omitempty"`
	Name      string        `json:"name,omitempty"`
	// Field is the field that changed, if the object has more than one.
	Field string `json:"field,omitempty"`
	// Before and After are the field's values, or the whole object if it was added or removed.
	Before any `json:"before"`
	After  any `json:"after"`
	// Summary describes the change in a form that is safe to print to a terminal.
	Summary string `json:"summary"`
}

// Images returns the changes from a to b.
func Images(a, b *image.MetadataImage) []Change {
	var d differ
	d.objects(features(a), features(b))
	d.objects(brokers(a), brokers(b))
	d.objects(controllers(a), controllers(b))
	d.topics(a, b)
	d.objects(configs(a), configs(b))
	d.objects(quotas(a), quotas(b))
	d.objects(acls(a), acls(b))
	d.objects(credentials(a), credentials(b))
	d.objects(tokens(a), tokens(b))
	d.objects(producerIDs(a), producerIDs(b))
	return d.changes
}

// object is a generic representation, used for comparison, of any item in a metadata image other than a topic.
type object struct {
	// key is a comparable value that is unique among objects of the same kind. identity is a Change with the
	// identifying fields set, and name is the display name.
	key      any
	identity Change
	name     string
	// added and removed are the verbs used in summaries.
	added, removed string
	fields         []field
}

// field is one property of an object. Its name is empty if it is the object's only property.
type field struct {
	name string
	// value is used for comparison, and shown is used for JSON output.
	value, shown any
	text         string
	bare         bool // print text without the field name
	detail       bool // omit from the summary when the object is added or removed
}

// detailed returns f marked as a detail, which is omitted from the summary of an added or removed object.
func detailed(f field) field {
	f.detail = true
	return f
}

// plain returns a field whose value is shown as is.
func plain(name string, value any) field {
	return field{name: name, value: value, shown: value, text: fmt.Sprint(value)}
}

// flag returns a boolean field. Its text form is label, prefixed with "not" if value is false.
func flag(name, label string, value bool) field {
	f := field{name: name, value: value, shown: value, text: label, bare: true}
	if !value {
		f.text = "not " + label
	}
	return f
}

// secret returns a field whose value is redacted.
func secret(name string, value any) field {
	return field{name: name, value: value, shown: redacted, text: redacted}
}

type differ struct{ changes []Change }

func (d *differ) add(c Change, summary string) {
	c.Summary = summary
	d.changes = append(d.changes, c)
}

// objects compares two lists of objects of the same kind, each sorted by name.
func (d *differ) objects(before, after []object) {
	old := make(map[any]*object, len(before))
	for i := range before {
		old[before[i].key] = &before[i]
	}
	for i := range after {
		now := &after[i]
		if was, ok := old[now.key]; ok {
			d.fields(was, now)
			delete(old, now.key)
			continue
		}
		c := now.identity
		c.Action, c.After = Added, now.shown()
		d.add(c, now.name+" "+now.added+now.text())
	}
	// Iterate over the list rather than the map, for a deterministic order.
	for i := range before {
		was := &before[i]
		if _, left := old[was.key]; !left {
			continue
		}
		c := was.identity
		c.Action, c.Before = Removed, was.shown()
		d.add(c, was.name+" "+was.removed+was.text())
	}
}

// fields compares two versions of the same object.
func (d *differ) fields(was, now *object) {
	for i, f := range now.fields {
		o := was.fields[i]
		if reflect.DeepEqual(o.value, f.value) {
			continue
		}
		c := now.identity
		c.Action, c.Field, c.Before, c.After = Changed, f.name, o.shown, f.shown
		name := now.name
		switch {
		case f.bare:
			name += ":"
		case f.name != "":
			name += ": " + f.name
		}
		if f.text == redacted {
			d.add(c, name+" changed, "+redacted)
			continue
		}
		d.add(c, fmt.Sprintf("%s %s -> %s", name, o.text, f.text))
	}
}

// shown returns the object's value for JSON output: a map of its fields, or the bare value if its only field is
// unnamed.
func (t *object) shown() any {
	if len(t.fields) == 1 && t.fields[0].name == "" {
		return t.fields[0].shown
	}
	all := make(map[string]any, len(t.fields))
	for _, f := range t.fields {
		all[f.name] = f.shown
	}
	return all
}

// text summarizes the fields of an object that was added or removed.
func (t *object) text() string {
	var text strings.Builder
	for _, f := range t.fields {
		switch {
		case f.name == "":
			return " " + f.text
		case f.detail || f.text == "none" || f.text == "[]" || f.text == redacted || f.shown == false:
		case f.shown == true:
			text.WriteString(", " + f.text)
		default:
			text.WriteString(", " + f.name + " " + f.text)
		}
	}
	return text.String()
}
