package config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// setting declares one configuration key.
type setting struct {
	key   string // relative to the section, or fully qualified: "kafka.tls.ca-file"
	value value
	help  string
}

// value parses and formats one field of a Config.
type value interface {
	// set parses the value from one source. Multiple texts are the items of a list.
	set(texts []string) error
	// node returns the value as YAML.
	node() *yaml.Node
	// form returns a short description of the syntax, such as "HOST:PORT,…".
	form() string
}

// isSecret reports whether the setting is a secret, which may be set only through the environment.
func (s *setting) isSecret() bool {
	_, is := s.value.(*scalar[Secret])
	return is
}

// isBool reports whether the setting accepts the value "true", in which case its flag may be given without a value.
func (s *setting) isBool() bool { return slices.Contains(strings.Split(s.value.form(), "|"), "true") }

// scalar is a single-valued setting.
type scalar[T any] struct {
	target *T
	parse  func(string) (T, bool)
	format func(T) string
	short  string // returned by form
	want   string // describes valid input in errors; defaults to short
	raw    bool   // YAML needs no quotes for any value
	quiet  bool   // omit invalid values from errors, because they may contain a secret
}

func (s *scalar[T]) set(texts []string) error {
	want := s.want
	if want == "" {
		want = s.short
	}
	if len(texts) != 1 {
		return fmt.Errorf("is a list; expected %s", want)
	}
	v, ok := s.parse(texts[0])
	switch {
	case !ok && s.quiet:
		return fmt.Errorf("is invalid; expected %s", want)
	case !ok:
		return fmt.Errorf("is %q; expected %s", texts[0], want)
	}
	*s.target = v
	return nil
}

func (s *scalar[T]) node() *yaml.Node {
	if s.raw {
		return &yaml.Node{Kind: yaml.ScalarNode, Value: s.format(*s.target)} // an empty one is null
	}
	return textNode(s.format(*s.target))
}

func (s *scalar[T]) form() string { return s.short }

func text(target *string, short string) value {
	return checked(target, short, "", func(string) bool { return true })
}

// checked returns a string setting whose value must pass check. short is the placeholder in help, and want describes a
// valid value in errors.
func checked(target *string, short, want string, check func(string) bool) value {
	return parsed(target, short, want, func(s string) (string, bool) { return s, check(s) })
}

// parsed returns a string setting whose value is validated and normalized by the parse function.
func parsed(target *string, short, want string, parse func(string) (string, bool)) value {
	return &scalar[string]{target: target, short: short, want: want, parse: parse,
		format: func(s string) string { return s }}
}

// filePath returns a setting for the path of a file that must exist.
func filePath(target *string) value { return text(target, fileForm) }

const fileForm = "FILE"

func endpoint(target *string) value {
	return &scalar[string]{
		target: target, short: "URL", want: "http://HOST:PORT or https://HOST:PORT, without credentials", quiet: true,
		parse:  func(s string) (string, bool) { return s, IsOTLPEndpoint(s) },
		format: func(s string) string { return s },
	}
}

func address(target *string) value { return parsed(target, "[HOST]:PORT", "", listenAddress) }

// optionalAddress returns a listen address setting, where an empty value disables the listener.
func optionalAddress(target *string) value {
	return parsed(target, "[HOST]:PORT", "[HOST]:PORT, or an empty value", func(s string) (string, bool) {
		if s == "" {
			return s, true
		}
		return listenAddress(s)
	})
}

// port returns a port number setting, where 0 means none.
func port(target *int) value {
	return &scalar[int]{
		target: target, short: "PORT", want: "a port number up to 65535", raw: true,
		parse: func(s string) (int, bool) {
			n, err := strconv.ParseUint(strings.TrimSpace(s), 10, 16)
			return int(n), err == nil
		},
		format: strconv.Itoa,
	}
}

// count returns an integer setting whose value must be between 0 and the most argument.
func count(target *int, most int) value {
	return &scalar[int]{
		target: target, short: "NUMBER", want: fmt.Sprintf("a number from 0 to %d", most), raw: true,
		parse: func(s string) (int, bool) {
			n, err := strconv.Atoi(strings.TrimSpace(s))
			return n, err == nil && n >= 0 && n <= most
		},
		format: strconv.Itoa,
	}
}

func expression(target *string) value {
	return checked(target, "EXPRESSION", "a regular expression (RE2), such as ^payments or .* for all",
		func(s string) bool {
			_, err := regexp.Compile(s)
			return err == nil
		})
}

func peerAddress(target *string) value {
	return checked(target, "HOST[:PORT]", "HOST or HOST:PORT containing {host} or {id}", peerTemplate)
}

func boolean(target *bool) value {
	return &scalar[bool]{
		target: target, short: "true|false", want: "true or false", raw: true,
		parse: func(s string) (bool, bool) {
			word, ok := wordOf(s, []string{"true", "false"})
			return word == "true", ok
		},
		format: strconv.FormatBool,
	}
}

// synonyms maps alternative spellings to the values of enumerated settings. It covers the boolean spellings of YAML 1.1
// and of common environment variables, and OpenTelemetry's protocol name.
var synonyms = map[string]string{
	"yes": "true", "on": "true", "1": "true", "no": "false", "off": "false", "0": "false", "warning": "warn",
	"http/protobuf": "http",
}

// wordOf returns the element of words that s matches, ignoring case and accepting synonyms.
func wordOf(s string, words []string) (word string, ok bool) {
	s = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(s)), "_", "-")
	for _, word := range words {
		if w := strings.ReplaceAll(strings.ToLower(word), "_", "-"); w == s || w == synonyms[s] {
			return word, true
		}
	}
	return "", false
}

// choice returns an enumerated setting that accepts the given choices. The default is target's current value, and need
// not be among the choices.
func choice[T ~string](target *T, choices ...T) value {
	words := make([]string, len(choices))
	for i, c := range choices {
		words[i] = string(c)
	}
	defaultValue := *target
	return &scalar[T]{
		target: target, short: strings.Join(words, "|"), raw: true,
		want: humanize.Or(words),
		parse: func(s string) (T, bool) {
			if T(s) == defaultValue {
				return defaultValue, true
			}
			word, ok := wordOf(s, words)
			return T(word), ok
		},
		format: func(v T) string { return string(v) },
	}
}

func size(target *Bytes) value {
	return &scalar[Bytes]{
		target: target, short: "SIZE", want: "a size such as 10MiB, 1GB or 4096", raw: true,
		parse: parseBytes, format: Bytes.String,
	}
}

func duration(target *time.Duration) value {
	return &scalar[time.Duration]{
		target: target, short: "DURATION", want: "a duration such as 90s, 5 min, 1h30m or 30d",
		parse: func(s string) (time.Duration, bool) {
			d, err := humanize.ParseDuration(s)
			return d, err == nil
		},
		format: durationText,
	}
}

// durationText formats d without trailing zero units: "1h" rather than "1h0m0s".
func durationText(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

func node(target *kafka.NodeID) value {
	return &scalar[kafka.NodeID]{
		target: target, short: "ID", want: "a node.id (a non-negative integer)", raw: true,
		parse: func(s string) (kafka.NodeID, bool) {
			n, err := strconv.ParseUint(strings.TrimSpace(s), 10, 31)
			return kafka.NodeID(n), err == nil
		},
		format: func(n kafka.NodeID) string {
			if n == kafka.NoNode {
				return ""
			}
			return strconv.Itoa(int(n))
		},
	}
}

func secret(target *Secret) value {
	return &scalar[Secret]{
		target: target, short: "SECRET",
		parse:  func(s string) (Secret, bool) { return Secret(s), true },
		format: Secret.String,
	}
}

// texts is a setting that holds a list of strings. Items are separated by commas in flags and environment variables.
// The configuration file also accepts a comma-separated string.
type texts struct {
	target *[]string
	item   string
	want   string                      // describes a valid item in errors; defaults to item
	parse  func(string) (string, bool) // validates and normalizes an item
	// cut splits a string into items.
	cut func(string) []string
	// whole is true if the items of a YAML sequence must not be split further.
	whole bool
	// escape, if not nil, writes an item so that cut does not split it.
	escape func(string) string
}

// words returns a list setting whose items contain no commas or whitespace.
func words(target *[]string, item, want string, parse func(string) (string, bool)) value {
	isSeparator := func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) }
	return &texts{target: target, item: item, want: want, parse: parse,
		cut: func(s string) []string { return strings.FieldsFunc(s, isSeparator) }}
}

// directories returns a list setting for directories. A name may contain commas if it is an item of a YAML sequence.
func directories(target *[]string) value {
	return &texts{target: target, item: "DIR", whole: true, parse: func(s string) (string, bool) { return s, s != "" },
		cut: func(s string) []string {
			return trimmed(strings.Split(s, ","))
		}}
}

func principals(target *[]string) value {
	return &texts{target: target, item: "PRINCIPAL", want: "TYPE:NAME, such as User:admin", parse: principal,
		cut: cutPrincipals}
}

// cutPrincipals splits a list of principals at semicolons, as Kafka does for super.users. It also splits at commas,
// except within a distinguished name such as User:CN=a,O=b.
func cutPrincipals(s string) (all []string) {
	for _, one := range trimmed(strings.Split(s, ";")) {
		items := trimmed(strings.Split(one, ","))
		if slices.ContainsFunc(items, func(item string) bool {
			return !strings.Contains(item, ":") &&
				strings.Contains(item, "=")
		}) {
			items = []string{one}
		}
		all = append(all, items...)
	}
	return all
}

// trimmed trims the items and drops the empty ones.
func trimmed(items []string) (out []string) {
	for _, s := range items {
		if s = strings.TrimSpace(s); s != "" {
			out = append(out, s)
		}
	}
	return out
}

func (l *texts) set(items []string) error {
	var out, wrong []string
	for i, s := range items {
		item, ok := l.parse(s)
		if !ok {
			wrong = append(wrong, fmt.Sprintf("%q as item %d", s, i+1))
		}
		out = append(out, item)
	}
	if len(wrong) > 0 {
		return fmt.Errorf("has %s; expected %s", humanize.And(wrong), cmp.Or(l.want, l.item))
	}
	*l.target = out
	return nil
}

func (l *texts) node() *yaml.Node {
	n := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle}
	for _, s := range *l.target {
		if l.escape != nil {
			s = l.escape(s)
		}
		n.Content = append(n.Content, textNode(s))
	}
	return n
}

func (l *texts) form() string { return l.item + ",…" }

// split converts s to the list of strings that v.set takes. It splits s into items only if v is a list setting.
func split(v value, s string) []string {
	if l, isList := v.(*texts); isList {
		return l.cut(s)
	}
	return []string{s}
}

// splitItem is like split, for one item of a YAML sequence.
func splitItem(v value, s string) []string {
	if l, isList := v.(*texts); isList && !l.whole {
		return l.cut(s)
	}
	return []string{s}
}
