package config

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Effective returns the whole configuration as YAML, including defaults and derived values. Secrets are redacted. If
// there are no secrets, loading the output yields the same configuration.
func (c *Config) Effective() (string, error) {
	return c.text(func(string) (string, bool) { return "", true })
}

// text renders the configuration as YAML. describe supplies a trailing comment for each value, and whether to show it.
func (c *Config) text(describe func(key string) (comment string, isShown bool)) (string, error) {
	root := &yaml.Node{Kind: yaml.MappingNode}
	for _, s := range c.settings() {
		comment, isShown := describe(s.key)
		if !isShown || s.isSecret() && shown(s.value) == "" {
			continue // secrets are not valid keys in a file
		}
		parent, name := root, s.key
		for {
			section, rest, deeper := strings.Cut(name, ".")
			if !deeper {
				break
			}
			parent, name = child(parent, section), rest
		}
		key, n := textNode(name), s.value.node()
		if n.Kind == yaml.SequenceNode && n.Style != yaml.FlowStyle {
			key.LineComment = comment // the items are on the following lines
		} else {
			n.LineComment = comment
		}
		parent.Content = append(parent.Content, key, n)
	}
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(root); err != nil {
		return "", fmt.Errorf("write the configuration: %w", err)
	}
	return b.String(), nil
}

// child returns the YAML mapping under key. If key is not the last entry in parent, child appends a new mapping for it.
func child(parent *yaml.Node, key string) *yaml.Node {
	if n := len(parent.Content); n > 0 && parent.Content[n-2].Value == key {
		return parent.Content[n-1]
	}
	made := &yaml.Node{Kind: yaml.MappingNode}
	parent.Content = append(parent.Content, textNode(key), made)
	return made
}

func textNode(s string) *yaml.Node {
	n := new(yaml.Node)
	n.SetString(s)
	return n
}

// Fingerprint returns a value that changes whenever the configuration does. Unlike the result of Effective, it reflects
// the secrets, which can change at run time if they come from Kafka.CommandConfig.
func (c *Config) Fingerprint() (string, error) {
	effective, err := c.Effective()
	digest := sha256.New()
	fmt.Fprintf(digest, "%q", effective)
	writeSecrets(digest, reflect.ValueOf(*c))
	return hex.EncodeToString(digest.Sum(nil)), err
}

// writeSecrets writes every Secret in v and its nested structs, in plaintext. Not every Secret is a setting.
func writeSecrets(w io.Writer, v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[Secret]():
		fmt.Fprintf(w, "%q", v.String())
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			writeSecrets(w, field)
		}
	}
}
