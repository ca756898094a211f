package whatif

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"unicode/utf8"

	"github.com/kraftside/kraftside/kafka"
)

// Reassignment is the JSON input format of kafka-reassign-partitions.
type Reassignment struct {
	Version    *int          `json:"version"`
	Partitions []NewReplicas `json:"partitions"`
}

// NewReplicas is the ordered target replica list of a partition.
type NewReplicas struct {
	Topic     string         `json:"topic"`
	Partition *int32         `json:"partition"`
	Replicas  []kafka.NodeID `json:"replicas"`
	// LogDirs holds log directory paths, which do not appear in cluster metadata.
	LogDirs []string `json:"log_dirs,omitempty"`
}

// ParseReassignment parses a reassignment and validates it as far as possible without a cluster. Errors wrap ErrInvalid
// and include the line and column or the list index. Unknown fields are ignored, as in Kafka's tool. The tool's output
// is also accepted: the proposed plan from --generate, and the rollback plan from --execute.
func ParseReassignment(content []byte) (*Reassignment, error) {
	before, printed := printedBefore(content)
	in := json.NewDecoder(bytes.NewReader(content[before:]))
	r := new(Reassignment)
	if err := in.Decode(r); err != nil {
		offset := int64(before) + max(1, errorOffset(err, content[before:]))
		return nil, invalid("%s: %s", position(content, offset), reason(err, content, offset))
	}
	if rest := bytes.TrimSpace(content[int64(before)+in.InputOffset():]); len(rest) > 0 && !printed {
		return nil, invalid("%s: unexpected text after the end of the plan",
			position(content, int64(len(content)-len(rest))+1))
	}
	if len(r.Partitions) == 0 && bytes.Contains(content, []byte(`"topics"`)) {
		return nil, invalid("this is a topic list for --topics-to-move-json-file, not a plan; " +
			"use the plan that kafka-reassign-partitions.sh --generate prints for it")
	}
	if r.Version == nil {
		r.Version = new(1) // the version is optional in Kafka's tool too
	}
	return r, r.check()
}

// headings lists the lines that kafka-reassign-partitions prints above a reassignment plan (ReassignPartitionsCommand),
// in order of preference.
var headings = []string{"Proposed partition reassignment configuration", "Current partition replica assignment"}

// printedBefore reports whether content is the output of kafka-reassign-partitions and, if so, returns the byte offset
// of the JSON plan.
func printedBefore(content []byte) (n int, printed bool) {
	if bytes.HasPrefix(bytes.TrimSpace(content), []byte("{")) {
		return 0, false
	}
	for _, heading := range headings {
		if i := bytes.Index(content, []byte(heading)); i >= 0 {
			n = i + len(heading)
			return n + max(0, bytes.IndexByte(content[n:], '{')), true // skip any Markdown code fence
		}
	}
	return 0, false
}

// errorOffset returns the number of bytes up to and including the one that the decoder rejected, or len(content)+1 if it ran out
// of input.
func errorOffset(err error, content []byte) int64 {
	if syntax, isSyntax := errors.AsType[*json.SyntaxError](err); isSyntax {
		_, size := utf8.DecodeLastRune(content[:min(syntax.Offset, int64(len(content)))])
		return syntax.Offset - int64(max(size-1, 0)) // the decoder reads all bytes of an unexpected character
	}
	if kind, isKind := errors.AsType[*json.UnmarshalTypeError](err); isKind {
		indent := len(content) - len(bytes.TrimLeft(content, " \t\r\n")) // the offset of a type error starts at the value
		return int64(indent) + kind.Offset
	}
	return int64(len(content)) + 1
}

// position formats the line and column of the byte just before offset.
func position(content []byte, offset int64) string {
	read := content[:min(max(offset-1, 0), int64(len(content)))]
	line := 1 + bytes.Count(read, []byte{'\n'})
	return fmt.Sprintf("line %d, column %d", line, len(read)-bytes.LastIndexByte(read, '\n'))
}

// listIndex matches an index in the decoder's path to a field, as in partitions.0.topic.
var listIndex = regexp.MustCompile(`\.(\d+)`)

// reason explains why the byte before offset, or the value that ends there, cannot be parsed.
func reason(err error, content []byte, offset int64) string {
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, new(*json.SyntaxError)) && content[min(offset, int64(len(content)))-1] >= utf8.RuneSelf:
		// Typographic quotes and spaces, as pasted from word processors and web pages.
		r, _ := utf8.DecodeRune(content[offset-1:])
		return fmt.Sprintf("unexpected character %q; use ASCII quotes and spaces", r)
	case errors.As(err, new(*json.SyntaxError)) && bytes.HasSuffix(bytes.TrimSpace(content[:offset-1]), []byte(",")):
		return fmt.Sprintf("unexpected comma before %q", content[offset-1])
	case len(bytes.TrimSpace(content)) == 0:
		return "the plan is empty; expected JSON"
	case errors.As(err, &kind):
		field := listIndex.ReplaceAllString(kind.Field, "[$1]")
		return fmt.Sprintf("%s must be %s", cmp.Or(field, "the plan"), expectedJSON(kind.Type))
	case !bytes.Contains(content[:min(offset, int64(len(content)))], []byte("{")):
		return "expected a JSON plan in the format of kafka-reassign-partitions.sh"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the JSON is incomplete"
	}
	return fmt.Sprintf("invalid JSON: unexpected character %q", content[min(offset, int64(len(content)))-1])
}

// expectedJSON describes the JSON values that can be decoded into a field of a Reassignment.
func expectedJSON(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Struct:
		return "a JSON object"
	case reflect.Slice:
		return "a JSON array"
	case reflect.String:
		return "a string"
	}
	return "a 32-bit integer"
}

func (r *Reassignment) check() error {
	switch {
	case *r.Version != 1:
		return invalid("unsupported plan version %d; expected 1", *r.Version)
	case len(r.Partitions) == 0:
		return invalid("the plan has no partitions")
	}
	type key struct {
		topic     string
		partition int32
	}
	seen := make(map[key]int, len(r.Partitions))
	for i := range r.Partitions {
		p := &r.Partitions[i]
		if err := p.check(); err != nil {
			return invalid("partitions[%d]: %v", i, err)
		}
		k := key{p.Topic, *p.Partition}
		if first, twice := seen[k]; twice {
			return invalid("partitions[%d]: partition %d of topic %.300q is already listed in partitions[%d]",
				i, k.partition, k.topic, first)
		}
		seen[k] = i
	}
	return nil
}

func (p *NewReplicas) check() error {
	switch {
	case p.Topic == "":
		return errors.New("the topic field is missing")
	case p.Partition == nil:
		return fmt.Errorf("topic %.300q: the partition field is missing", p.Topic)
	}
	where := fmt.Sprintf("partition %d of topic %.300q", *p.Partition, p.Topic)
	switch {
	case len(p.Replicas) == 0:
		return fmt.Errorf("%s has no replicas", where)
	case len(p.LogDirs) > 0 && len(p.LogDirs) != len(p.Replicas):
		return fmt.Errorf("%s: replicas and log_dirs must have the same length, but have %d and %d entries",
			where, len(p.Replicas), len(p.LogDirs))
	}
	sorted := slices.Sorted(slices.Values(p.Replicas))
	for i := 1; i < len(sorted); i++ {
		if sorted[i] == sorted[i-1] {
			return fmt.Errorf("%s lists broker %d twice in its replicas", where, sorted[i])
		}
	}
	return nil
}
