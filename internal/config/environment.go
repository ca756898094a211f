package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const variablePrefix = "KRAFTSIDE_"

// environment holds the settings read from environment variables.
type environment struct {
	file  string
	texts map[string]string // by key
}

// These patterns match the environment variables that Kubernetes service links, like Docker links before them, inject
// for each Service. A Service may well be named kraftside, and its variables must not be reported as misspelled
// settings.
var (
	serviceName  = regexp.MustCompile(`_SERVICE_(HOST|PORT(_[A-Z0-9_]+)?)$|_PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$`)
	serviceValue = regexp.MustCompile(`^(tcp|udp|sctp)://`) // value of …_PORT
)

// testVariables lists the environment variables that this project's tests use. They are not settings, but may be
// present when a test starts `run`.
var testVariables = []string{variablePrefix + "CACHE", variablePrefix + "KAFKA_VERSIONS"}

// ClientVariables maps the flags of client commands to their environment variables. A sidecar's environment may contain
// these variables for the benefit of commands that run in the same container.
var ClientVariables = map[string]string{
	"target":      variablePrefix + "TARGET",
	"server":      variablePrefix + "SERVER",
	"token-file":  variablePrefix + "SERVER_TOKEN_FILE",
	"ca-file":     variablePrefix + "SERVER_CA_FILE",
	"cert-file":   variablePrefix + "SERVER_CERT_FILE",
	"key-file":    variablePrefix + "SERVER_KEY_FILE",
	"server-name": variablePrefix + "SERVER_NAME",
}

func isClientVariable(name string) bool {
	for _, variable := range ClientVariables {
		if name == variable {
			return true
		}
	}
	return false
}

func (k *keys) readEnvironment(environ []string) (environment, error) {
	env := environment{texts: map[string]string{}}
	names := k.variables()
	var errs []error
	for _, entry := range environ {
		name, text, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, variablePrefix) {
			continue
		}
		switch key, known := names[name]; {
		case known && key == configFlag:
			env.file = unquoted(text)
		case known:
			env.texts[key] = text
		case !isForeign(name, text):
			errs = append(errs,
				fmt.Errorf("environment: unknown variable %s%s", quoteName(name), k.nearestVariable(name)))
		}
	}
	return env, errors.Join(errs...)
}

// variables maps environment variable names to setting keys.
func (k *keys) variables() map[string]string {
	names := map[string]string{variable(configFlag): configFlag}
	for _, s := range k.settings {
		names[variable(s.key)] = s.key
	}
	return names
}

func isForeign(name, text string) bool {
	return slices.Contains(testVariables, name) || isClientVariable(name) || serviceName.MatchString(name) ||
		strings.HasSuffix(name, "_PORT") && serviceValue.MatchString(text)
}

func (k *keys) loadEnvironment(env environment) error {
	var errs []error
	for _, s := range k.settings {
		text, given := env.texts[s.key]
		if !given {
			continue
		}
		if !s.isSecret() {
			text = unquoted(text)
		}
		if err := s.value.set(split(s.value, text)); err != nil {
			errs = append(errs, fmt.Errorf("%s %w", variable(s.key), err))
		}
		k.origins[s.key] = Origin{FromEnvironment, variable(s.key)}
	}
	return errors.Join(errs...)
}

// unquoted strips surrounding quotes, which docker run --env-file leaves in place.
func unquoted(s string) string {
	if n := len(s); n >= 2 && (s[0] == '"' || s[0] == '\'') && s[n-1] == s[0] {
		return s[1 : n-1]
	}
	return s
}
