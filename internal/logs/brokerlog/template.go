package brokerlog

import (
	"bytes"
	"slices"
	"strings"
)

// field is a placeholder in a template.
type field uint8

const (
	skipped field = iota
	group
	member
	members
	instance
	epoch
	trigger
	reason
	principal
	host
	operation
	resourceType
	request
	partition
	name
	done
	total
	numFields
)

var fieldNames = map[string]field{
	"": skipped, "group": group, "member": member, "members": members, "instance": instance, "epoch": epoch, "trigger": trigger,
	"reason": reason, "principal": principal, "host": host, "operation": operation, "type": resourceType, "request": request,
	"partition": partition, "name": name, "done": done, "total": total,
}

// template is a message format: literals with one field between each two. Only the first and the last literal may be empty.
type template struct {
	kind     Kind // empty for a message that says nothing that the records do not
	literals [][]byte
	fields   []field
	// reason is the Event.Reason of a message that has it in its literals.
	reason string
}

// span is the position of a field in a message.
type span struct{ from, to int }

// captures holds the position of each field. A field that the template lacks is empty.
type captures [numFields]span

func (c *captures) of(f field, message string) string { return message[c[f].from:c[f].to] }

// compile returns the templates for formats whose fields are written as {name} or {}.
func compile(kind Kind, formats ...string) (all []*template) {
	for _, format := range formats {
		t := &template{kind: kind}
		for more := true; more; {
			var literal, name string
			literal, format, more = strings.Cut(format, "{")
			if t.literals = append(t.literals, []byte(literal)); more {
				name, format, _ = strings.Cut(format, "}")
				t.fields = append(t.fields, fieldNames[name])
			}
		}
		all = append(all, t)
	}
	return all
}

// match finds the split in which each field is as short as possible. It takes linear time.
func (t *template) match(message []byte, c *captures) bool {
	first, last := t.literals[0], t.literals[len(t.fields)]
	at, end := len(first), len(message)-len(last)
	if len(t.fields) == 0 {
		*c = captures{}
		return bytes.Equal(message, first)
	}
	if at > end || !bytes.HasPrefix(message, first) || !bytes.HasSuffix(message, last) {
		return false
	}
	*c = captures{}
	for i, f := range t.fields[:len(t.fields)-1] {
		n := bytes.Index(message[at:end], t.literals[i+1])
		if n < 0 {
			return false
		}
		c[f], at = span{at, at + n}, at+n+len(t.literals[i+1])
	}
	c[t.fields[len(t.fields)-1]] = span{at, end}
	return true
}

// hasOneGroup reports whether every split of a matching message has the group that match found. That is so if the split in
// which each field starts as late as possible has it too.
func (t *template) hasOneGroup(message []byte, found span) bool {
	end := len(message) - len(t.literals[len(t.fields)])
	for i, v := range slices.Backward(t.fields) {
		literal, from := 0, len(t.literals[0])
		if i > 0 {
			literal = lastIndex(message[:end], t.literals[i])
			from = literal + len(t.literals[i])
		}
		if v == group {
			return found == span{from, end}
		}
		end = literal
	}
	return true
}

// lastIndex is like bytes.LastIndex, but several times faster if there are few occurrences, because bytes.Index is vectorized.
func lastIndex(s, literal []byte) int {
	last := -1
	for {
		next := bytes.Index(s[last+1:], literal)
		if next < 0 {
			return last
		}
		last += 1 + next
	}
}

// hasForeignBracket reports whether a template that starts with a bracket matches a message with more brackets than its own.
// The message might then be one that has no template, with a group ID that imitates this one.
func (t *template) hasForeignBracket(message []byte) bool {
	if !bytes.HasPrefix(t.literals[0], []byte("[")) {
		return false
	}
	count := bytes.Count(message, []byte("]"))
	for _, literal := range t.literals {
		count -= bytes.Count(literal, []byte("]"))
	}
	return count != 0
}
