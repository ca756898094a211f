package config

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/nearest"
)

// nearestKey returns the hint to append to an error about an unknown YAML key.
func (k *keys) nearestKey(key string) string {
	if hint := clientPropertyHint(key); hint != "" {
		return hint
	}
	var choices []string
	for _, s := range k.settings {
		if !s.isSecret() {
			choices = append(choices, s.key)
		}
	}
	if near := closest(key, choices, "."); near != "" {
		return "; did you mean " + near + "?"
	}
	section := key
	for {
		section = section[:strings.LastIndexByte(section, '.')+1]
		if section == "" {
			return "; valid keys are " + humanize.And(k.under(""))
		}
		if names := k.under(section); len(names) > 0 {
			return "; valid keys under " + strings.TrimSuffix(section, ".") + " are " + humanize.And(names)
		}
		section = strings.TrimSuffix(section, ".")
	}
}

// nearestVariable returns the hint to append to an error about an unknown environment variable.
func (k *keys) nearestVariable(name string) string {
	var choices []string
	for name := range k.variables() {
		choices = append(choices, name)
	}
	slices.Sort(choices) // break ties deterministically
	if near := closest(name, choices, "_"); near != "" {
		return "; did you mean " + near + "?"
	}
	return "; a variable name is the setting name in uppercase with . and - replaced by _, such as " + variable(
		"kafka.bootstrap")
}

// closest returns the choice that the user most likely meant by s, or "" if none is similar. It recognizes truncated,
// overlong and misspelled names, and names that lack their section prefix.
func closest(s string, choices []string, separator string) string {
	for _, c := range choices {
		if s != "" && strings.HasPrefix(c, s) {
			return c
		}
	}
	if near := nearest.Of(s, slices.Values(choices)); near != "" {
		return near
	}
	for _, c := range choices {
		if strings.HasPrefix(s, c+separator) {
			return c
		}
	}
	last := separator + strings.TrimPrefix(s[strings.LastIndex(s, separator)+1:], variablePrefix)
	for _, c := range choices {
		if len(last) > 1 && strings.HasSuffix(c, last) {
			return c
		}
	}
	return ""
}

// quoteName quotes a user-supplied name for an error message, if necessary.
func quoteName(name string) string { return humanize.Name(name) }
