package workload

import (
	"encoding/json"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file reads pod templates: which container consumes, and what a rollout has changed.

// groupKey matches the name of a setting that holds a group ID. Topics and services often have the same name as a group, so the value
// alone proves nothing.
var groupKey = regexp.MustCompile(`(?i)^-*(group|application[._-]?id)$|group[._-]?id$|(kafka|consumer|stream).*(group([._-]?name)?|application[._-]?id)$`)

// adminTool matches the commands that name a group in order to inspect or reset it.
var adminTool = regexp.MustCompile(`-groups(\.sh)?\b|application-reset|reset-offsets|\b(rpk|kafkactl|kraftside)\b`)

// groups returns the group IDs that a container's environment and arguments name.
func (c *container) groups() (all []string) {
	words := slices.Concat(c.Command, c.Args)
	if slices.ContainsFunc(words, adminTool.MatchString) {
		return nil
	}
	for _, variable := range c.Env {
		if words = append(words, variable.Value); groupKey.MatchString(variable.Name) && variable.Value != "" {
			all = append(all, variable.Value)
		}
	}
	words = strings.Fields(strings.Join(words, " ")) // a shell's script, or JAVA_OPTS
	for i, word := range words {
		key, value, hasValue := strings.Cut(word, "=")
		if !hasValue && strings.HasPrefix(key, "-") && i+1 < len(words) {
			value = words[i+1]
		}
		if value = strings.Trim(value, `"'`); value != "" && groupKey.MatchString(strings.TrimPrefix(key, "-D")) {
			all = append(all, value)
		}
	}
	return all
}

// containersOf returns the names of the containers that name a group.
func (s *podSpec) containersOf(group string) (names []string) {
	for _, c := range s.lasting() {
		if slices.Contains(c.groups(), group) {
			names = append(names, c.Name)
		}
	}
	return names
}

// meshProxies holds the names of the containers that service meshes inject.
var meshProxies = []string{"istio-proxy", "linkerd-proxy", "consul-dataplane", "kuma-sidecar", plainEnvoy}

// plainEnvoy is the proxy of AWS App Mesh, but also a common name for one that carries only incoming requests.
const plainEnvoy = "envoy"

// consumers returns the names of the containers that may run the group's consumer.
func (p *pod) consumers(group string) []string {
	names := p.Spec.containersOf(group)
	if len(names) > 0 {
		return names
	}
	for i := range p.Spec.Containers {
		if name := p.Spec.Containers[i].Name; !slices.Contains(meshProxies, name) {
			names = append(names, name)
		}
	}
	return names
}

// changes returns predicates for what differs between two templates, the most telling first. They name no value of an environment
// variable or an argument, which may be a credential.
func changes(before, after *template) (all []string) {
	var old, next struct {
		Metadata struct{ Annotations map[string]any }
		Spec     map[string]any
	}
	if json.Unmarshal(before.raw, &old) != nil || json.Unmarshal(after.raw, &next) != nil {
		return nil
	}
	var others []string
	for _, field := range changedKeys(old.Spec, next.Spec) {
		if field == "resources" {
			all = append(all, resourceChanges("the pod's ", old.Spec[field], next.Spec[field])...)
			continue
		}
		if field != "containers" && field != "initContainers" {
			others = append(others, humanize.Name(field))
			continue
		}
		from, to := byName(old.Spec[field]), byName(next.Spec[field])
		for _, name := range changedKeys(from, to) {
			a, wasThere := from[name].(map[string]any)
			b, isThere := to[name].(map[string]any)
			if !wasThere || !isThere {
				verb := "removed"
				if isThere {
					verb = "added"
				}
				all = append(all, verb+" the container "+humanize.Name(name))
				continue
			}
			described, fields := containerChanges(a, b)
			all, others = append(all, described...), append(others, fields...)
		}
	}
	for _, key := range changedKeys(old.Metadata.Annotations, next.Metadata.Annotations) {
		if key != "kubectl.kubernetes.io/restartedAt" {
			others = append(others, "the annotation "+humanize.Name(key))
		}
	}
	if len(others) > 0 {
		all = append(all, "changed "+humanize.And(humanize.Limit(slices.Compact(others), 3)))
	}
	return slices.Compact(all)
}

// containerChanges returns predicates for the common changes, and the names of the other fields that differ.
func containerChanges(a, b map[string]any) (all, others []string) {
	if from, to := text(a["image"]), text(b["image"]); from != to {
		if path.Dir(from) == path.Dir(to) {
			from, to = path.Base(from), path.Base(to)
		}
		all = append(all, "changed the image from "+shortImage(from)+" to "+shortImage(to))
	}
	from, to := byName(a["env"]), byName(b["env"])
	byVerb := make(map[string][]string)
	for _, name := range changedKeys(from, to) {
		verb := "changed"
		if from[name] == nil {
			verb = "added"
		} else if to[name] == nil {
			verb = "removed"
		}
		byVerb[verb] = append(byVerb[verb], humanize.Name(name))
	}
	for _, verb := range []string{"removed", "changed", "added"} {
		if names := byVerb[verb]; len(names) > 0 {
			noun := " the variables "
			if len(names) == 1 {
				noun = " the variable "
			}
			all = append(all, verb+noun+humanize.And(humanize.Limit(names, 3)))
		}
	}
	all = append(all, resourceChanges("the ", a["resources"], b["resources"])...)
	for _, field := range changedKeys(a, b) {
		if field != "image" && field != "env" && field != "resources" {
			others = append(others, humanize.Name(field))
		}
	}
	return all, others
}

func resourceChanges(whose string, a, b any) (all []string) {
	for _, kind := range []string{"limit", "request"} {
		from, to := fields(fields(a)[kind+"s"]), fields(fields(b)[kind+"s"])
		for _, name := range changedKeys(from, to) {
			all = append(all, "changed "+whose+humanize.Name(name)+" "+kind+" from "+quantity(from[name])+" to "+quantity(to[name]))
		}
	}
	return all
}

var digest = regexp.MustCompile(`(@sha256:[0-9a-f]{12})[0-9a-f]+`)

func shortImage(name string) string { return humanize.Escape(digest.ReplaceAllString(name, "$1")) }

func quantity(v any) string {
	if v == nil {
		return "none"
	}
	return humanize.Name(text(v))
}

func text(v any) string {
	s, _ := v.(string)
	return s
}

func fields(v any) map[string]any {
	m, _ := v.(map[string]any)
	return m
}

// byName indexes a list of objects.
func byName(v any) map[string]any {
	list, _ := v.([]any)
	index := make(map[string]any)
	for _, item := range list {
		index[text(fields(item)["name"])] = item
	}
	return index
}

func changedKeys(a, b map[string]any) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return reflect.DeepEqual(a[key], b[key]) })
}
