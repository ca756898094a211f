package podfacts

import (
	"regexp"
	"strings"
)

// This file recognizes Kubernetes in the names that Kafka and the group rules hold.

// WorkloadLabel is the label with which a group rule names a workload.
const WorkloadLabel = "workload"

// NamesWorkload reports whether a value of WorkloadLabel has the form of KIND/NAME or a selector. The label may have another meaning.
func NamesWorkload(value string) bool { return strings.ContainsAny(value, "/=") }

// PodSuffix is a pattern for what a Deployment appends to the names of its pods. Kubernetes generates it without vowels.
const PodSuffix = `-[bcdfghjklmnpqrstvwxz24-9]{8,10}-[bcdfghjklmnpqrstvwxz24-9]{5}($|[^a-z0-9])`

var podSuffix = regexp.MustCompile(PodSuffix)

// HasPodName reports whether an ID contains the name of a Deployment's pod.
func HasPodName(id string) bool { return podSuffix.MatchString(id) }
