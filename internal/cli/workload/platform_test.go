package workload

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/web/api"
)

const onlyPod = first + "-bbbbb"

// situation is a group that cannot join. Its last member left 300 s ago, from 10.0.0.5.
type situation struct {
	build       func(*world)
	want, never string
}

func checkSituations(t *testing.T, all map[string]situation) {
	for name, c := range all {
		t.Run(name, func(t *testing.T) {
			w := newWorld(rootcause.CannotJoin, 300)
			w.member("10.0.0.5", longAgo, 300)
			c.build(w)
			got := w.answer(t, w.serve(t))
			assert.Regexp(t, c.want, got)
			if c.never != "" {
				assert.NotRegexp(t, c.never, got)
			}
		})
	}
}

// deployOne adds a Deployment with one old pod, and returns the pod's status.
func (w *world) deployOne(s dict, statuses ...any) dict {
	w.deploy(1, s)
	w.revision(first, longAgo+20, s)
	return w.pod(onlyPod, "10.0.0.5", longAgo+20, s, statuses...)
}

// runJob adds a Job with one old pod, and returns the pod's status.
func (w *world) runJob(s dict, statuses ...any) dict {
	s["restartPolicy"] = "Never"
	w.add("jobs", dict{"metadata": meta(first, longAgo+20, "", ""), "spec": dict{"template": dict{"spec": s}}})
	status := w.pod(onlyPod, "10.0.0.5", longAgo+20, s, statuses...)
	m := w.last("pods", "metadata")
	m["ownerReferences"], m["labels"] = meta("", 0, job, first)["ownerReferences"], dict{"job-name": first}
	return status
}

func steady(name string, isReady bool) dict {
	return dict{"name": name, "ready": isReady, "state": dict{"running": dict{"startedAt": stamp(longAgo)}}}
}

func crashing() dict { return looping("Error", 1, 32, 30) }

func unready(ago int, reason, containersReady string) array {
	return array{
		dict{"type": "Ready", "status": "False", "reason": reason, "lastTransitionTime": stamp(ago)},
		dict{"type": "ContainersReady", "status": containersReady},
	}
}

func TestLostNodes(t *testing.T) {
	set := func(w *world, lostAgo, deletedAgo int) {
		m := meta("billing", longAgo, "", "")
		w.add("statefulsets", dict{"metadata": m, "spec": dict{"replicas": 1, "template": dict{"spec": app("1")}}})
		w.pod(onlyPod, "10.0.0.5", longAgo+20, app("1"), steady("app", true))["conditions"] = unready(lostAgo, "", "True")
		own := w.last("pods", "metadata")
		own["name"], own["uid"] = "billing-0", "billing-0"
		own["ownerReferences"] = meta("", 0, statefulSet, "billing")["ownerReferences"]
		if deletedAgo != 0 {
			own["deletionTimestamp"] = stamp(deletedAgo)
		}
	}
	const stuck = "Why Pod billing-0 is on a node that has not been ready.*stuck in Terminating.*only once you know that the node is off"
	checkSituations(t, map[string]situation{
		"within its grace period": {build: func(w *world) {
			set(w, 305, -25)
			w.event(podKind, "billing-0", "NodeNotReady", "Node is not ready", 305)
		}, want: stuck},
		"after the event has expired": {build: func(w *world) { set(w, 5000, 4700) }, want: stuck},
		"with a toleration that never ends": {
			build: func(w *world) { set(w, 5000, 0) }, want: "Why Pod billing-0 is on a node", never: "Terminating",
		},
		"without permission to read events": {build: func(w *world) {
			set(w, 290, 0)
			w.refuse(http.StatusForbidden, "events")
		}, want: "Why Pod billing-0 is on a node.*The events could not be read: permission denied"},
		"a readiness gate": {build: func(w *world) {
			set(w, 5000, 0)
			w.last("pods", "status")["conditions"] = unready(5000, "ReadinessGatesNotReady", "True")
		}, want: "Why Unknown.*has not been Ready since.*A readiness gate is not met"},
		"a node that has returned": {build: func(w *world) {
			w.deployOne(app("1"), crashing())["conditions"] = unready(600, "ContainersNotReady", "False")
			w.event(podKind, onlyPod, "NodeNotReady", "Node is not ready", 500)
		}, want: "Why Pod .* is in a crash loop"},
		"a node that has returned with a pod that is not Ready": {build: func(w *world) {
			w.deployOne(app("1"), steady("app", false))["conditions"] = unready(290, "ContainersNotReady", "False")
			w.event(podKind, onlyPod, "NodeNotReady", "Node is not ready", 290)
		}, want: "Why Unknown.*app is not ready", never: "node"},
		"a pod that was not Ready before, so that nothing shows the loss": {build: func(w *world) {
			set(w, 5000, 4700)
			w.last("pods", "status")["conditions"] = unready(6000, "ContainersNotReady", "False")
		}, want: "Why Pod billing-0 has been stuck in Terminating.*only once you know that the node is off"},
		"a StrimziPodSet": {build: func(w *world) {
			set(w, 5000, 4700)
			delete(w.lists, "statefulsets")
			w.setOwner("pods", "core.strimzi.io/v1beta2", strimziPodSet, "billing")
		}, want: stuck},
		"a stuck pod whose replacement exceeds a quota": {build: func(w *world) {
			w.deployOne(app("1"), steady("app", true))
			w.last("pods", "metadata")["deletionTimestamp"] = stamp(200)
			w.lists["deployments"][0].(dict)["status"] = dict{"conditions": array{dict{"type": "ReplicaFailure", "status": "True", "message": "quota"}}}
		}, want: "Why No pod can be created"},
		"a stuck pod of a suspended CronJob": {build: func(w *world) {
			w.runJob(app("1"), steady("app", true))
			w.last("pods", "metadata")["deletionTimestamp"] = stamp(200)
			w.last("jobs", "metadata")["ownerReferences"] = meta("", 0, cronJob, "nightly")["ownerReferences"]
			w.add("cronjobs", dict{"metadata": meta("nightly", longAgo, "", ""), "spec": dict{"suspend": true}})
		}, want: "Why The CronJob is suspended"},
		"a Deployment's pod that has been replaced": {build: func(w *world) {
			w.deployOne(app("1"), steady("app", true))["conditions"] = unready(290, "", "True")
			w.last("pods", "metadata")["deletionTimestamp"] = stamp(100)
			w.pod(first+"-ccccc", "10.0.0.6", 130, app("1"), running("app"))
		}, want: "Why Unknown.*Its pod is running. The former pod " + onlyPod + " lost its node at 11:55:10"},
		"a pod that is shutting down": {build: func(w *world) {
			w.deployOne(app("1"), steady("app", true))
			w.last("pods", "metadata")["deletionTimestamp"] = stamp(-20)
		}, want: "Why Unknown.*All of its pods are terminating"},
	})
}

func TestOtherContainers(t *testing.T) {
	withSidecar := func(w *world, name string, own dict) {
		s, sidecar, status := app("1"), box(name, "proxy:1"), looping("OOMKilled", sigkill, 32, 30)
		sidecar["restartPolicy"], status["name"] = "Always", name
		s["initContainers"] = array{sidecar}
		w.deployOne(s, own)["initContainerStatuses"] = array{status}
	}
	checkSituations(t, map[string]situation{
		"a mesh proxy": {
			build: func(w *world) { withSidecar(w, "istio-proxy", steady("app", true)) }, want: "Why .*The mesh proxy istio-proxy was OOM-killed",
		},
		"an Envoy of unknown purpose beside a crashing application": {
			build: func(w *world) { withSidecar(w, "envoy", crashing()) }, want: "Why .*exit",
		},
		"a mesh proxy that takes the application with it": {
			build: func(w *world) { withSidecar(w, "linkerd-proxy", crashing()) }, want: "Why .*The mesh proxy linkerd-proxy",
		},
		"a sidecar that the consumer may not need": {
			build: func(w *world) { withSidecar(w, "vault-agent", steady("app", true)) },
			want:  "Why Unknown.*has a container in a crash loop: vault-agent was OOM-killed",
		},
		"a failing readiness probe": {build: func(w *world) {
			w.deployOne(app("1"), steady("app", false))["conditions"] = unready(290, "ContainersNotReady", "False")
			w.event(podKind, onlyPod, "Unhealthy", "Readiness probe failed: password=hunter2", 20)
		}, want: "Why Unknown.*has not been Ready since 11:55:10.*app fails its readiness probe", never: "hunter2"},
		"a pod-level memory limit": {build: func(w *world) {
			s := app("1")
			s["resources"] = dict{"limits": dict{"memory": "1Gi"}}
			w.deployOne(s, looping("OOMKilled", sigkill, 32, 30))
		}, want: "OOM-killed with a pod-level memory limit of 1Gi.*Next Raise the memory limit"},
	})
}

func TestJobsWithSidecars(t *testing.T) {
	ended := func(reason string, code int) dict {
		return dict{"name": "app", "state": looping(reason, code, longAgo+10, 300)["lastState"]}
	}
	native := func(phase string, own dict) func(*world) {
		return func(w *world) {
			status := w.runJob(app("1"), own)
			status["phase"], status["conditions"] = phase, unready(300, "PodCompleted", "False")
			w.event(podKind, onlyPod, "Killing", "Stopping container istio-proxy", 300)
			w.last("events", "involvedObject")["fieldPath"] = "spec.initContainers{istio-proxy}"
		}
	}
	checkSituations(t, map[string]situation{
		"a native sidecar ends with the job":  {native("Succeeded", ended("Completed", 0)), "Why Unknown.*completed at", "deleted"},
		"a native sidecar ends after a crash": {native("Failed", ended("OOMKilled", sigkill)), "Why Pod .* was OOM-killed", "deleted"},
		"a classic sidecar outlives the job": {func(w *world) {
			w.runJob(app("1"), ended("Completed", 0), steady("istio-proxy", true))
		}, "Why Unknown.*completed at", "failed|exit code"},
	})
}

func TestKillingEvents(t *testing.T) {
	restart := func(message string) func(*world) {
		return func(w *world) {
			status := looping("Error", sigterm, longAgo+10, 300)
			status["restartCount"], status["state"] = 1, dict{"running": dict{"startedAt": stamp(299)}}
			w.deployOne(app("1"), status)
			w.event(podKind, onlyPod, "Killing", message, 301)
		}
	}
	taint := func(message string, ago int) func(*world) {
		return func(w *world) {
			annotate(w.deploy(1, app("1")))
			w.revision(first, longAgo, app("1"))
			w.event(podKind, onlyPod, "Killing", "Stopping container app", 301)
			w.event(podKind, onlyPod, "TaintManagerEviction", message+" Pod shop/"+onlyPod, ago)
			delete(w.last("events", "involvedObject"), "uid")
		}
	}
	checkSituations(t, map[string]situation{
		"a resize":             {restart("Container app resize requires restart"), "was restarted for a resize", "deleted"},
		"a new image in place": {restart("Container app definition changed, will be restarted"), "changed in place", "deleted"},
		"a new sandbox":        {restart("Stopping container app"), "was restarted with a new sandbox", "deleted"},
		"an unknown message":   {restart("Container app is haunted"), "ended with exit code 143", "deleted"},
		"a taint":              {taint("Marking for deletion", 302), "was evicted because its node has a NoExecute taint", ""},
		"a canceled eviction":  {taint("Cancelling deletion of", 302), "was deleted or evicted", ""},
		"an earlier namesake":  {taint("Marking for deletion", 2000), "was deleted or evicted", ""},
	})
}

func TestOtherControllers(t *testing.T) {
	const argo = "argoproj.io/v1alpha1"
	lend := func(w *world) {
		w.deploy(0, app("2"))
		for i, name := range []string{first, next} {
			w.revision(name, []int{longAgo, 305}[i], app(fmt.Sprint(i+1)))
			w.last("replicasets", "metadata")["annotations"] = dict{"rollout.argoproj.io/revision": fmt.Sprint(i + 1)}
			w.setOwner("replicasets", argo, argoRollout, "billing")
		}
		w.event(podKind, onlyPod, "Killing", "Stopping container app", 302)
		w.pod(next+"-bbbbb", "10.0.0.9", 305, app("2"), crashing())
		m := meta("billing", longAgo, "", "")
		m["uid"] = "Rolloutbilling"
		w.add("rollouts", dict{"metadata": m, "spec": dict{"replicas": 1, "workloadRef": dict{"kind": deployment, "name": "billing"}}})
	}
	const undo = "rollout shop/billing.*since the rollout of revision 2.*kubectl argo rollouts -n shop undo billing --to-revision=1"
	own := func(w *world, apiVersion, kind, address string) {
		for i := range 3 {
			w.pod(onlyPod, fmt.Sprint(address, 5+i), longAgo+20, app("1"), crashing())
			m := w.last("pods", "metadata")
			m["name"], m["uid"] = fmt.Sprint("connect-", i), fmt.Sprint(i)
			m["annotations"] = dict{groupsAnnotation: "billing"}
			w.setOwner("pods", apiVersion, kind, "connect")
		}
	}
	scaled := func(annotations dict) func(*world) {
		return func(w *world) {
			annotate(w.deploy(0, app("1")))
			w.event(deployment, "billing", "ScalingReplicaSet", "Scaled down replica set "+first+" from 2 to 0", 302)
			m := meta("lag", longAgo, "", "")
			m["annotations"] = annotations
			w.add("scaledobjects", dict{"metadata": m, "spec": dict{"scaleTargetRef": dict{"name": "billing"}}})
		}
	}
	choose := func(w *world, text string) {
		var err error
		w.choice, err = ParseChoice(text)
		require.NoError(t, err)
	}
	checkSituations(t, map[string]situation{
		"workloadRef": {build: lend, want: undo},
		"workloadRef without permission": {build: func(w *world) {
			lend(w)
			w.refuse(http.StatusForbidden, "rollouts")
		}, want: undo + ".*The Rollout itself was not read"},
		"the lending Deployment is chosen": {build: func(w *world) {
			lend(w)
			choose(w, "deploy/billing")
		}, want: undo},
		"another Rollout with the same labels": {build: func(w *world) {
			lend(w)
			delete(w.last("rollouts", "spec"), "workloadRef")
			choose(w, "deploy/billing")
		}, want: "Why It is scaled to 0 replicas"},
		"another Rollout with the same labels, without permission": {build: func(w *world) {
			lend(w)
			w.last("deployments", "spec")["template"] = dict{"spec": spec(box("worker", "worker:1"))}
			w.refuse(http.StatusForbidden, "rollouts")
			choose(w, "deploy/billing")
		}, want: "Why It is scaled to 0 replicas", never: "undo"},
		"a StrimziPodSet of an older release": {build: func(w *world) {
			own(w, "core.strimzi.io/v1beta2", strimziPodSet, "10.0.0.")
			w.last("pods", "metadata")["ownerReferences"].(array)[0].(dict)["controller"] = false
		}, want: "All 3 pods are in a crash loop.*StrimziPodSet shop/connect"},
		"an unknown owner whose pods have new addresses": {
			build: func(w *world) { own(w, "apps.kruise.io/v1alpha1", "CloneSet", "10.0.7.") },
			want:  "All 3 pods.*CloneSet shop/connect, found by its annotation",
		},
		"a StatefulSet of another API group": {build: func(w *world) {
			own(w, "apps.kruise.io/v1beta1", statefulSet, "10.0.0.")
			w.add("statefulsets", dict{"metadata": meta("connect", longAgo, "", ""), "spec": dict{"replicas": 0}})
			choose(w, "statefulset.apps.kruise.io/connect")
		}, want: "All 3 pods.*by --workload"},
		"a Deployment that an operator manages": {build: func(w *world) {
			scaled(nil)(w)
			delete(w.lists, "scaledobjects")
			w.setOwner("deployments", "kafka.strimzi.io/v1beta2", "KafkaBridge", "bridge")
		}, want: "Make the change in the KafkaBridge bridge", never: "kubectl"},
		"KEDA is paused": {
			scaled(dict{"autoscaling.keda.sh/paused-replicas": "0", "autoscaling.keda.sh/paused": "true"}),
			"ScaledObject lag is paused.*annotate scaledobject/lag autoscaling.keda.sh/paused-replicas- autoscaling.keda.sh/paused- ", "--replicas",
		},
		"KEDA is not paused": {scaled(dict{"autoscaling.keda.sh/paused": "false"}), "describe scaledobject/lag", "is paused|--replicas"},
		"KEDA cannot be read": {build: func(w *world) {
			scaled(nil)(w)
			w.refuse(http.StatusForbidden, "scaledobjects")
		}, want: "ScaledObjects could not be read: permission denied. One of them may be paused", never: "--replicas"},
		"KEDA's API fails": {build: func(w *world) {
			scaled(nil)(w)
			w.refuse(http.StatusInternalServerError, "scaledobjects", "v1alpha1")
		}, want: "One of them may be paused", never: "--replicas"},
		"KEDA and Argo are not installed": {build: func(w *world) {
			scaled(nil)(w)
			delete(w.lists, "scaledobjects")
			w.refuse(http.StatusForbidden, "scaledobjects", "rollouts")
		}, want: "scale deployment/billing --replicas=2", never: "could not be read"},
	})
}

func TestFailedRequestsCostOnlyTheirPart(t *testing.T) {
	const found = "Why Pod .* is in a crash loop.*Deployment shop/billing"
	refusing := func(code int, address string, resources ...string) func(*world) {
		return func(w *world) {
			w.deployOne(app("1"), crashing())["podIP"] = address
			w.last("pods", "metadata")["labels"] = dict{"app": "billing", "pod-template-hash": "bbbbbbbb"}
			w.refuse(code, resources...)
		}
	}
	checkSituations(t, map[string]situation{
		"no DaemonSets":  {refusing(http.StatusForbidden, "10.0.0.5", "daemonsets", "cronjobs"), found, "could not be read"},
		"no ReplicaSets": {refusing(http.StatusForbidden, "10.0.0.5", "replicasets"), found + ".*ReplicaSets could not be read", ""},
		"no Deployments": {refusing(http.StatusForbidden, "10.0.0.5", "deployments"), found + ".*The Deployment itself was not read", ""},
		"a server error": {refusing(http.StatusInternalServerError, "10.0.0.5", "statefulsets"), found, ""},
		"a weak link":    {refusing(http.StatusForbidden, "10.0.0.6", "daemonsets"), "Deployment shop/billing.*DaemonSets could not be read", ""},
		"no link": {
			func(w *world) { w.refuse(http.StatusForbidden, "daemonsets") },
			`no workload is linked to the group \(the DaemonSets could not be read: permission denied\)`, "",
		},
		"no pods": {refusing(http.StatusForbidden, "10.0.0.5", "pods"), "Not used: cannot read the pods of deployment shop/billing", ""},
		"too many requests": {build: func(w *world) {
			w.deployOne(app("1"), crashing())
			var requests atomic.Int32
			w.intercept = func(response http.ResponseWriter, r *http.Request) bool {
				isRefused := r.URL.Path == "/api/v1/namespaces/shop/pods" && requests.Add(1) <= 2
				if isRefused {
					response.WriteHeader(http.StatusTooManyRequests)
				}
				return isRefused
			}
		}, want: found},
	})
}

func TestRolloutThatChangesTheTopic(t *testing.T) {
	change := func(kind string, rolloutAgo int) func(*world) {
		return func(w *world) {
			before, after := spec(box("app", "a", "TOPIC=invoices")), spec(box("app", "a", "TOPIC=bills"))
			w.deploy(1, after)
			w.revision(first, longAgo, before)
			w.revision(next, rolloutAgo, after)
			w.pod(next+"-bbbbb", "10.0.0.9", rolloutAgo, after, running("app"))
			w.Rebalances[0].Members[0].Before = &api.Assignment{"invoices": {0}}
			w.member("10.0.0.9", 295, 0)
			w.Group.SubscribedTopics = []string{"bills"}
			w.Group.Lag = &api.GroupLag{Partitions: []api.PartitionLag{{Topic: "invoices", Note: "unsubscribed", Messages: new(int64(590))}}}
			f := &w.Group.Diagnosis.Findings[0]
			f.Kind, f.Differential, f.Partitions = kind, nil, api.Assignment{"invoices": {0}}
			if kind == "" {
				w.Onset, w.Group.Diagnosis.Findings = 0, nil
			}
		}
	}
	const lag, rollout = "^590 messages in invoices, to which no member subscribes.*", "the rollout of revision 2 .*variable TOPIC.*not subscribe to invoices, but to bills"
	checkSituations(t, map[string]situation{
		"to a missing topic":     {change("topicMissing", 305), lag + "Why Probably because of " + rollout + ".*--to-revision=1", ""},
		"to another topic":       {change("topicUnsubscribed", 305), lag + "Why Probably because of " + rollout + ".*--to-revision=1", ""},
		"before it is a problem": {change("", 305), lag + "The subscription changed with " + rollout, "undo"},
		"beside another problem": {change("hotPartition", 305), lag + "The subscription changed with .*Why Unknown", "undo"},
		"long before":            {change("topicUnsubscribed", 2000), "Why Unknown", "590"},
		"while a restart is harmful": {func(w *world) {
			change("topicUnsubscribed", 305)(w)
			restoring := &api.Differential{Candidates: []api.Candidate{{Cause: "stateRestore", Verdict: string(rootcause.CannotTell)}}}
			w.Group.Diagnosis.Findings = append(w.Group.Diagnosis.Findings, api.Finding{Kind: "stuck", Severity: "warning", Differential: restoring})
		}, "Why Probably because of " + rollout + ".*Next Find out whether", "undo"},
		"while new pods cannot be scheduled": {func(w *world) {
			change("topicUnsubscribed", 305)(w)
			w.pod(next+"-ccccc", "", 305, app("2"))["conditions"] = array{dict{"type": "PodScheduled", "status": "False"}}
		}, "Why Probably because of " + rollout + ".*Next Find out whether", "undo"},
		"before another topic was deleted": {func(w *world) {
			change("topicMissing", 305)(w)
			w.Rebalances[1].Members[0].Before = &api.Assignment{"invoices": {0}, "bills": {0}}
		}, "The subscription changed with .*Why Unknown", "undo"},
	})

	t.Run("the lag is known only in the second response", func(t *testing.T) {
		w := newWorld(rootcause.CannotJoin, 300)
		w.member("10.0.0.5", longAgo, 300)
		change("topicUnsubscribed", 305)(w)
		w.choice = Choice{kind: deployment, name: "billing"}
		second := *w.Group
		w.Group.Lag = nil
		found, err := Find(t.Context(), w.serve(t), &w.Subject, w.choice)
		require.NoError(t, err)
		r, a := found.Report(), new(api.Answer)
		r.Explain(&second)
		r.Complete(a, nil)
		assert.Regexp(t, lag, a.Impact)
	})
}
