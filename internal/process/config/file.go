package config

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/process/textfile"
)

// maxFile is the maximum size of a configuration file, in bytes.
const maxFile = 1 << 20

// file holds the parser state for one YAML configuration file.
type file struct {
	*keys
	path string
	seen map[string]int // line number, by key
	errs []error
}

func (k *keys) loadFile(path string) error {
	b, err := textfile.Read(path, maxFile)
	if err != nil {
		return fmt.Errorf("read the configuration: %w", err)
	}
	return k.parseFile(path, textfile.Plain(b))
}

func (k *keys) parseFile(path string, b []byte) error {
	f := &file{keys: k, path: path, seen: map[string]int{}}
	d := yaml.NewDecoder(bytes.NewReader(b))
	var root yaml.Node
	switch err := d.Decode(&root); {
	case err == io.EOF: // empty, or only comments
		return nil
	case err != nil:
		return fmt.Errorf("%s: %w", path, textfile.YAMLError(b, err))
	}
	f.section("", root.Content[0])
	if d.Decode(new(yaml.Node)) != io.EOF {
		f.fail(0, "the file contains more than one YAML document: merge them into one")
	}
	return errors.Join(f.errs...)
}

func (f *file) fail(line int, format string, args ...any) {
	at := f.path
	if line > 0 {
		at = fmt.Sprintf("%s:%d", f.path, line)
	}
	f.errs = append(f.errs, fmt.Errorf("%s: %w", at, fmt.Errorf(format, args...)))
}

// section parses the keys under prefix, which is empty or ends in a dot. YAML aliases cannot cause infinite recursion,
// because each step descends into a known section.
func (f *file) section(prefix string, n *yaml.Node) {
	n = target(n)
	switch {
	case n.Kind == yaml.MappingNode:
	case isNull(n):
		return
	case prefix == "":
		f.fail(n.Line, "expected a mapping of settings; valid keys are %s", humanize.And(f.under("")))
		return
	default:
		f.fail(n.Line, "%s is a section, not a setting; its keys are %s", strings.TrimSuffix(prefix, "."),
			humanize.And(f.under(prefix)))
		return
	}
	for key, value := range merged(n) {
		if holdsAnchors := prefix == "" && strings.HasPrefix(key.Value, "x-"); !holdsAnchors {
			f.entry(prefix+key.Value, key, value)
		}
	}
}

func (f *file) entry(key string, name, n *yaml.Node) {
	s, known := f.byKey[key]
	switch {
	case !known && len(f.under(key+".")) > 0:
		f.section(key+".", n)
	case !known:
		f.fail(name.Line, "unknown key %s%s", quoteName(key), f.nearestKey(key))
	case s.isSecret() && f.byKey[key+"-file"] == nil:
		f.fail(name.Line, "%s is a secret and cannot be set in the configuration file: use the environment variable %s",
			key, variable(key))
	case s.isSecret():
		f.fail(name.Line,
			"%s is a secret and cannot be set in the configuration file: use %s-file, or the environment variable %s",
			key, key, variable(key))
	case f.seen[key] != 0:
		f.fail(name.Line, "%s is already set on line %d", key, f.seen[key])
	default:
		f.seen[key] = name.Line
		f.value(s, name.Line, target(n))
	}
}

func (f *file) value(s *setting, line int, n *yaml.Node) {
	var items []string
	switch rules, isRules := s.value.(*ruleList); {
	case isNull(n):
		return
	case isRules && n.Kind != yaml.ScalarNode:
		for _, p := range rules.parse(n) {
			f.fail(p.line, "%s: %w", s.key, rulesError{errors.New(p.text)})
		}
		f.origins[s.key] = Origin{FromFile, fmt.Sprintf("%s:%d", f.path, line)}
		return
	case n.Kind == yaml.ScalarNode:
		items = split(s.value, n.Value)
	case n.Kind == yaml.MappingNode:
		f.fail(line, "%s is a mapping; expected %s", s.key, s.value.form())
		return
	default:
		for _, item := range n.Content {
			if item = target(item); item.Kind != yaml.ScalarNode || isNull(item) {
				f.fail(item.Line, "%s has an empty or nested item; expected %s", s.key, s.value.form())
				return
			}
			items = append(items, splitItem(s.value, item.Value)...)
		}
	}
	if err := s.value.set(items); err != nil {
		f.fail(line, "%s %w", s.key, err)
	}
	f.origins[s.key] = Origin{FromFile, fmt.Sprintf("%s:%d", f.path, line)}
}

// merged yields the entries of a mapping, and then the entries with other keys that its merge keys (<<) refer to. A merge key
// whose value is not a mapping or a list of mappings is yielded like any other key.
func merged(mapping *yaml.Node) iter.Seq2[*yaml.Node, *yaml.Node] {
	return func(yield func(key, value *yaml.Node) bool) {
		owners, visited := map[string]*yaml.Node{}, map[*yaml.Node]bool{} // aliases can form cycles
		for stack := []*yaml.Node{mapping}; len(stack) > 0; {
			n, bases := target(stack[len(stack)-1]), []*yaml.Node(nil)
			for i := 0; i+1 < len(n.Content) && !visited[n]; i += 2 {
				key, value := target(n.Content[i]), n.Content[i+1]
				if more := mergedMappings(key, target(value)); more != nil {
					bases = append(bases, more...)
				} else if owners[key.Value] = cmp.Or(owners[key.Value], n); owners[key.Value] == n && !yield(key, value) {
					return
				}
			}
			slices.Reverse(bases) // the first takes precedence
			visited[n], stack = true, append(stack[:len(stack)-1], bases...)
		}
	}
}

// mergedMappings returns the mappings that an entry merges, or nil.
func mergedMappings(key, value *yaml.Node) []*yaml.Node {
	all := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		all = value.Content
	}
	if key.Tag != "!!merge" || slices.ContainsFunc(all, func(n *yaml.Node) bool { return target(n).Kind != yaml.MappingNode }) {
		return nil
	}
	return all
}

// target resolves a YAML alias.
func target(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }
