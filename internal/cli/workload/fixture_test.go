package workload

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/app/demo/recordedpods"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file builds the situations that are hard to cause on one node. All times are seconds before now.

type (
	dict  = map[string]any
	array = []any
)

var testNow = time.Date(2027, 1, 2, 12, 0, 0, 0, time.UTC)

func stamp(ago int) string {
	return testNow.Add(-time.Duration(ago) * time.Second).Format(time.RFC3339)
}
func millis(ago int) int64 { return testNow.UnixMilli() - int64(ago)*second }

// These name the ReplicaSets of three revisions.
const first, next, third = "billing-bbbbbbbb", "billing-cccccccc", "billing-dddddddd"

const longAgo = 9000

// world is the group billing, and a namespace.
type world struct {
	Subject
	lists map[string]array
	logs  map[string]string
	// intercept may answer a request in place of the API server, and reports whether it did.
	intercept func(http.ResponseWriter, *http.Request) bool
	choice    Choice
}

// newWorld returns a group with a critical finding that has no cause, or a healthy group if symptom is empty.
func newWorld(symptom rootcause.Symptom, onset int) *world {
	g := &api.Group{Group: "billing", ClientLibraries: []string{"Java"}, Diagnosis: &api.Diagnosis{}}
	w := &world{ID: "billing", Group: g, Now: millis(0), Clock: humanize.Clock{Now: testNow, Zone: time.UTC}, lists: map[string]array{}}
	if symptom != "" {
		w.Onset, g.Diagnosis.Findings = millis(onset), []api.Finding{{
			Kind: "stuck", Severity: "critical", Place: string(rootcause.UnknownPlace), Parts: shortanswer.Answer{Why: "Unknown."}.Parts(),
			Differential: &api.Differential{
				Symptom: string(symptom), Suspects: []string{"application"},
				Candidates: []api.Candidate{{Cause: "application", Verdict: string(rootcause.CannotTell)}},
			},
		}}
	}
	return w
}

func (w *world) add(resource string, o dict) { w.lists[resource] = append(w.lists[resource], o) }

func meta(name string, ago int, ownerKind, owner string) dict {
	return dict{
		"name": name, "namespace": "shop", "uid": name, "creationTimestamp": stamp(ago), "labels": dict{"app": "billing"},
		"ownerReferences": array{dict{"kind": ownerKind, "name": owner, "uid": owner, "controller": owner != ""}},
	}
}

// box returns a container. env holds NAME=VALUE pairs.
func box(name, image string, env ...string) dict {
	var variables array
	for _, pair := range env {
		key, value, _ := strings.Cut(pair, "=")
		variables = append(variables, dict{"name": key, "value": value})
	}
	return dict{"name": name, "image": image, "env": variables}
}

func spec(containers ...any) dict { return dict{"containers": containers} }

// app returns a pod spec that names the group.
func app(tag string) dict { return spec(box("app", "billing:"+tag, "KAFKA_GROUP_ID=billing")) }

// deploy adds the Deployment, and returns its metadata.
func (w *world) deploy(replicas int, s dict) dict {
	m := meta("billing", longAgo, "", "")
	w.add("deployments", dict{"metadata": m, "spec": dict{"replicas": replicas, "selector": dict{"matchLabels": m["labels"]}, "template": dict{"spec": s}}})
	return m
}

func annotate(m dict) { m["annotations"] = dict{groupsAnnotation: "audit, billing"} }

func (w *world) revision(name string, ago int, s dict) {
	m := meta(name, ago, deployment, "billing")
	m["annotations"] = dict{"deployment.kubernetes.io/revision": fmt.Sprint(len(w.lists["replicasets"]) + 1)}
	w.add("replicasets", dict{"metadata": m, "spec": dict{"template": dict{"spec": s}}})
}

// pod adds a pod, and returns its status.
func (w *world) pod(name, address string, ago int, s dict, statuses ...any) dict {
	status := dict{"phase": "Running", "podIP": address, "startTime": stamp(ago), "containerStatuses": statuses}
	w.add("pods", dict{"metadata": meta(name, ago, replicaSet, name[:len(first)]), "spec": s, "status": status})
	return status
}

func running(name string) dict {
	return dict{"name": name, "state": dict{"running": dict{"startedAt": stamp(100)}}}
}

func looping(reason string, code, from, until int) dict {
	return dict{
		"name": "app", "restartCount": 4, "state": dict{"waiting": dict{"reason": "CrashLoopBackOff"}},
		"lastState": dict{"terminated": dict{"reason": reason, "exitCode": code, "startedAt": stamp(from), "finishedAt": stamp(until)}},
	}
}

func (w *world) event(kind, name, reason, message string, ago int) {
	w.add("events", dict{
		"metadata": dict{"namespace": "shop"}, "involvedObject": dict{"kind": kind, "name": name, "uid": name, "fieldPath": "spec.containers{app}"},
		"reason": reason, "message": message, "firstTimestamp": stamp(ago), "lastTimestamp": stamp(ago),
	})
}

// member adds a member that is current if left is 0. Add members in the order in which they leave.
func (w *world) member(address string, joined, left int) {
	m := api.RebalanceMember{MemberID: fmt.Sprint("m", len(w.Rebalances)), ClientID: "rdkafka", ClientHost: "/" + address, After: new(api.Assignment)}
	w.Rebalances = append([]api.Rebalance{{StartedAt: api.Time(millis(joined)), Members: []api.RebalanceMember{m}}}, w.Rebalances...)
	if m.Before, m.After = m.After, nil; left == 0 {
		w.Group.Members = append(w.Group.Members, api.Member{MemberID: m.MemberID, ClientID: m.ClientID, ClientHost: m.ClientHost})
	} else {
		w.Rebalances = append([]api.Rebalance{{StartedAt: api.Time(millis(left)), Members: []api.RebalanceMember{m}}}, w.Rebalances...)
	}
}

func (w *world) serve(t testing.TB) *Cluster {
	snapshot := &recording.Snapshot{Lists: map[string]json.RawMessage{}, Logs: w.logs}
	const builtIn = "pods events deployments replicasets statefulsets controllerrevisions daemonsets cronjobs jobs horizontalpodautoscalers"
	for _, resource := range slices.AppendSeq(strings.Fields(builtIn), maps.Keys(w.lists)) {
		text, err := json.Marshal(dict{"items": w.lists[resource]})
		require.NoError(t, err)
		snapshot.Lists[resource] = text
	}
	recorded := recordedpods.Server(snapshot)
	server := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if w.intercept == nil || !w.intercept(response, r) {
			recorded.ServeHTTP(response, r)
		}
	}))
	t.Cleanup(server.Close)
	return &Cluster{Client: server.Client(), URL: server.URL, DefaultNamespace: "shop"}
}

// refuse makes every request for some resources fail.
func (w *world) refuse(code int, resources ...string) {
	w.intercept = func(response http.ResponseWriter, r *http.Request) bool {
		isRefused := slices.Contains(resources, path.Base(r.URL.Path))
		if isRefused {
			response.WriteHeader(code)
		}
		return isRefused
	}
}

// last returns a part of the object that was added last.
func (w *world) last(resource, part string) dict {
	all := w.lists[resource]
	return all[len(all)-1].(dict)[part].(dict)
}

// setOwner replaces the controller of the object that was added last.
func (w *world) setOwner(resource, apiVersion, kind, name string) {
	w.last(resource, "metadata")["ownerReferences"] = array{dict{"apiVersion": apiVersion, "kind": kind, "name": name, "uid": kind + name, "controller": true}}
}

// answer returns the parts of the answer on one line.
func (w *world) answer(t testing.TB, c *Cluster) string {
	found, err := Find(t.Context(), c, &w.Subject, w.choice)
	if err != nil {
		return "Not used: " + err.Error()
	}
	r, a := found.Report(), new(api.Answer)
	if f := Lead(w.Group.Diagnosis); f != nil && f.Pods == nil {
		found.diagnoseWithPods(w.Group)
	}
	r.Explain(w.Group)
	if f := Lead(w.Group.Diagnosis); f != nil {
		s := describe.Finding(f, w.Clock)
		a = &api.Answer{Kind: f.Kind, Where: s.Where, Why: s.Why, Next: s.Next, Command: s.Command}
	}
	r.Complete(a, nil)
	return fmt.Sprintf("%s%s %s Why %s Next %s %s Pods %s", a.Impact, strings.Join(a.Also, " "), a.Where, a.Why, a.Next, a.Command, a.Pods)
}
