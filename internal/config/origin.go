package config

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// From is the kind of source, such as a file or a flag, that set a configuration value.
type From string

// These are the sources of a configuration value, in increasing order of precedence.
const (
	FromDefault     From = "default"
	FromFile        From = "file"
	FromEnvironment From = "environment"
	FromFlag        From = "flag"
	// FromSettings marks a value derived from other settings, such as controller settings inherited from the broker
	// settings.
	FromSettings From = "settings"
)

// Origin identifies the source that set a value.
type Origin struct {
	From  From
	Place string // file and line, variable or flag; empty for defaults and derived values
}

func (o Origin) String() string {
	if o.From == FromSettings {
		return "derived from other settings"
	}
	return cmp.Or(humanize.Escape(o.Place), string(FromDefault))
}

// Explained is a configuration together with the origin of each value.
type Explained struct {
	*Config
	origins map[string]Origin
}

// Setting is one configuration value and its origin. Secrets are redacted.
type Setting struct {
	Key   string  `json:"key"`
	Value string  `json:"value"` // list items are comma-separated
	From  From    `json:"from"`
	Place *string `json:"place"`
}

// Explain is like Load, but also records the origin of each value.
func (l *Loader) Explain(environ []string) (*Explained, error) {
	c, origins, err := l.load(environ)
	if err != nil {
		return nil, err
	}
	return &Explained{c, origins}, nil
}

// Settings returns all settings, in documentation order.
func (e *Explained) Settings() []Setting {
	var all []Setting
	for _, s := range e.settings() {
		origin := e.origins[s.key]
		one := Setting{Key: s.key, Value: shown(s.value), From: cmp.Or(origin.From, FromDefault)}
		if origin.Place != "" {
			one.Place = &origin.Place
		}
		all = append(all, one)
	}
	return all
}

// Text is like Effective, but adds each value's origin as a comment.
func (e *Explained) Text() (string, error) {
	return e.text(func(key string) (string, bool) { return e.origins[key].String(), true })
}

// Specified is like Text, but omits defaults and derived values.
func (e *Explained) Specified() (string, error) {
	return e.text(func(key string) (string, bool) { return e.origins[key].String(), e.origins[key].Place != "" })
}
