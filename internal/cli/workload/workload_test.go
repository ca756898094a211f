package workload

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

// internal/cli/command replays the failures that were recorded on a real kubelet.
func TestSituations(t *testing.T) {
	const stalled, empty = rootcause.Stalled, rootcause.CannotJoin
	const old, young, noCause = first + "-bbbbb", next + "-bbbbb", "Why Unknown."
	badRollout := func(w *world, s func(tag string) dict, statuses ...any) dict {
		w.revision(first, longAgo, s("1"))
		w.revision(next, 305, s("2"))
		w.pod(young, "10.0.0.9", 305, s("2"), append(statuses, looping("Error", 1, 32, 30))...)
		return w.deploy(1, s("2"))
	}
	onePod := func(w *world, s dict, statuses ...any) dict {
		w.deploy(1, s)
		w.revision(first, longAgo+20, s)
		return w.pod(old, "10.0.0.5", longAgo+20, s, statuses...)
	}
	for name, c := range map[string]struct {
		symptom rootcause.Symptom
		build   func(*world)
		want    string
	}{
		"a job that resets the offsets": {empty, func(w *world) {
			tool := dict{"name": "reset", "command": array{"kafka-consumer-groups.sh", "--group", "billing", "--reset-offsets", "--execute"}}
			w.add("cronjobs", dict{"metadata": meta("reset", longAgo, "", ""), "spec": dict{
				"suspend": true, "jobTemplate": dict{"spec": dict{"template": dict{"spec": spec(tool)}}},
			}})
		}, "Not used: no workload"},
		"a producer to a topic of the same name": {empty, func(w *world) {
			w.deploy(0, spec(box("app", "a", "TOPIC=billing", "AWS_LOG_GROUP=billing")))
		}, "Not used: no workload"},
		"a copy that was scaled down long ago": {empty, func(w *world) {
			w.deploy(0, app("1"))
			w.member("10.0.0.5", longAgo, 300)
		}, noCause + ".*It is scaled to 0 replicas"},
		"a failing copy, while the members run elsewhere": {stalled, func(w *world) {
			badRollout(w, app)
			w.member("172.16.0.5", longAgo, 0)
		}, noCause + ".*No member could be matched"},
		"a failing copy, and a departure that does not fit it": {empty, func(w *world) {
			badRollout(w, app)
			w.member("172.16.0.5", longAgo, 300)
		}, noCause},
		"a crash loop beside a proxy container": {empty, func(w *world) {
			annotate(badRollout(w, func(tag string) dict { return spec(box("app", "billing:"+tag), box("proxy", "proxy:1")) }, running("proxy")))
			w.member("10.0.0.5", longAgo, 300)
		}, "crash loop since the rollout of revision 2.*The container app ended with exit code 1"},
		"a crash loop that the cluster causes": {empty, func(w *world) {
			annotate(badRollout(w, app))
			w.Group.Diagnosis.Findings[0].Place = string(rootcause.InCluster)
		}, noCause + ".*Pods .*crash loop"},
		"a log shipper that crashes beside a hung consumer": {stalled, func(w *world) {
			onePod(w, spec(box("app", "shipper"), box("consumer", "billing:1")), looping("OOMKilled", 137, 40, 20), running("consumer"))
			w.member("10.0.0.5", longAgo, 0)
		}, noCause},
		"a node that is not ready": {empty, func(w *world) {
			onePod(w, app("1"), running("app"))["conditions"] = array{dict{"type": "Ready", "status": "False", "lastTransitionTime": stamp(300)}}
			w.event(podKind, old, "NodeNotReady", "Node is not ready", 300)
			w.member("10.0.0.5", longAgo, 300)
		}, "Why Pod " + old + " is on a node that has not been ready since 11:55:00"},
		"a polled join": {stalled, func(w *world) {
			onePod(w, spec(box("app", "billing:1")), running("app"))
			w.member("10.0.0.5", longAgo, 0)
			w.Rebalances[0].Polled = new(api.Polled)
		}, "jcmd 0 Thread.print.*by a member's address"},
		"an evicted pod that kept its address": {stalled, func(w *world) {
			status := onePod(w, spec(box("app", "billing:1")))
			status["phase"], status["conditions"] = "Failed", array{dict{"type": "Ready", "status": "False", "lastTransitionTime": stamp(2000)}}
			w.member("10.0.0.5", 1000, 0)
		}, "Not used: no workload"},
		"a mesh's loopback address": {stalled, func(w *world) {
			onePod(w, spec(box("app", "billing:1")))["podIP"] = "127.0.0.6"
			w.member("127.0.0.6", longAgo, 0)
		}, "Not used: no workload"},
		"a group rule": {empty, func(w *world) {
			w.deploy(0, spec(box("app", "billing:1")))
			w.Group.Labels = map[string]string{ruleLabel: "shop/deploy/billing"}
		}, "Why It is scaled to 0 replicas.*by a group rule"},
		"a revision in between that never worked": {empty, func(w *world) {
			w.deploy(1, app("2.4"))
			w.revision(first, longAgo, app("2.3"))
			w.revision(next, 900, app("typo"))
			w.revision(third, 305, app("2.4"))
			w.event(podKind, old, "Killing", "Stopping container app", 302)
			w.pod(third+"-bbbbb", "10.0.0.9", 305, app("2.4"), looping("Error", 1, 32, 30))
			w.member("10.0.0.5", longAgo, 300)
		}, "from billing:2.3 to billing:2.4.*--to-revision=1"},
		"a rollout after the onset": {empty, func(w *world) {
			annotate(badRollout(w, app))
			w.Onset = millis(400)
			w.member("10.0.0.5", longAgo, 400)
		}, `Why Pod \S+ is in a crash loop\. .*Next Find out why it exits`},
		"a slow rollout": {rootcause.Rebalancing, func(w *world) {
			annotate(w.deploy(20, app("2")))
			w.revision(first, longAgo, app("1"))
			w.revision(next, 1500, app("2"))
			w.pod(young, "10.0.0.9", 1490, app("2"), running("app"))
			w.member("10.0.0.9", 1480, 0)
			for pod, ago := range map[string]int{old: 120, first + "-ccccc": 20} {
				w.event(replicaSet, first, "SuccessfulDelete", "Deleted pod: "+pod, ago)
				w.event(podKind, pod, "Killing", "Stopping container app", ago)
				w.member(fmt.Sprint("10.0.1.", ago), longAgo, ago-2)
			}
		}, "Why Probably because of the rollout of revision 2"},
		"a pod that has recovered": {"", func(w *world) {
			status := looping("Error", 1, 562, 560)
			status["state"] = dict{"running": dict{"startedAt": stamp(540)}}
			onePod(w, app("1"), status)
			w.member("10.0.0.5", 535, 0)
		}, `Its pod is running\.$`},
		"a crash loop among pods that cannot be scheduled": {empty, func(w *world) {
			onePod(w, app("1"), looping("OOMKilled", sigkill, 90, 30))
			for _, name := range []string{"-ccccc", "-ddddd"} {
				w.pod(first+name, "", 200, app("1"))["conditions"] = array{dict{"type": "PodScheduled", "status": "False"}}
			}
			w.member("10.0.0.5", longAgo, 300)
		}, "Why Pod " + old + " is in a crash loop"},
		"a kill without events": {empty, func(w *world) {
			onePod(w, app("1"), looping("Error", sigkill, 90, 30))
			w.member("10.0.0.5", longAgo, 300)
		}, "exit code means SIGKILL"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(c.symptom, 300)
			c.build(w)
			assert.Regexp(t, c.want, w.answer(t, w.serve(t)))
		})
	}
}

func TestReferenceToOtherFactsIsNotNamed(t *testing.T) {
	for name, reference := range map[string]*api.PodReference{
		"an absent pod":         {Cause: "crashed", Pods: []int{2}},
		"a healthy pod":         {Cause: "crashed", Pods: []int{1}},
		"an absent member":      {Cause: "evicted", Members: []int{-1}},
		"a member with no exit": {Cause: "evicted", Members: []int{1}},
		"an absent rollout":     {Cause: "rollout", Revision: 7},
		"a later release's":     {Cause: "cosmicRay", Step: "shield"},
	} {
		w := newWorld(rootcause.Stalled, 300)
		w.deploy(1, app("1"))
		w.revision(first, longAgo, app("1"))
		w.pod(first+"-bbbbb", "10.0.0.5", longAgo, app("1"), running("app"))
		w.member("10.0.0.5", longAgo, 0)
		w.Group.Diagnosis.Findings[0].Pods = reference
		assert.Contains(t, w.answer(t, w.serve(t)), "Why Unknown.", name)
	}
}

// BenchmarkLargeWorkload has 200 failing pods, and 2,000 members and former members behind a mesh.
func BenchmarkLargeWorkload(b *testing.B) {
	w := newWorld(rootcause.Stalled, 300)
	annotate(w.deploy(200, app("1")))
	w.revision(first, longAgo, app("1"))
	for i := range 200 {
		w.pod(fmt.Sprint(first, "-", i), fmt.Sprint("10.0.1.", i), longAgo, app("1"), looping("OOMKilled", sigkill, 90, 30))
		for n := range 10 {
			w.member("127.0.0.6", 80, n%2*5)
		}
	}
	for cluster := w.serve(b); b.Loop(); {
		assert.Contains(b, w.answer(b, cluster), "All 200 pods")
	}
}

func FuzzParseChoice(f *testing.F) {
	for _, seed := range []string{"deploy/billing", "shop/sts/billing", "app in (a,b)", "deployment.apps/a", "//", "pod/a,b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := ParseChoice(text); err == nil && c.selector == "" {
			assert.NotRegexp(t, `[^-a-z0-9.]`, c.namespace+c.name, "it becomes a path and a field selector")
		}
	})
}
