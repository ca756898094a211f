package podfaults

const kip848 = "consumer"

// Platform holds the faults that involve a second node, other controllers, or a pod's other containers. The expectations were written
// before the first run, except for the group unjoined.
var Platform = []Case{{
	Group: "tainted", Causes: "evicted",
	FleesTaint: true, Protocol: kip848, Link: "env",
	Commands: []string{"taint node node maintenance:NoExecute", "wait --for delete pod -l app=tainted --field-selector spec.nodeName=node", "taint node node maintenance-"},
	Want:     []string{isFine, `tainted` + pod + ` was evicted because its node has a NoExecute taint`}, Never: []string{`deleted or evicted`},
}, {
	Group: "lost-set", Causes: "nodeDown",
	Kind: "StatefulSet", Replicas: 2, OnSpareNode: true, IsJava: true, Protocol: kip848, Commands: []string{"power off"},
	Want:  []string{`statefulset shop/lost-set`, `Why Both pods are on a node that has not been ready`, `only once you know that the node is off`},
	Never: []string{`no pods`, `crash`},
}, {
	Group: "lost-node", Causes: "nodeDown",
	OnSpareNode: true, Link: "env",
	Want: []string{`lost-node` + pod + ` (is on a node that has not been ready|lost its node)`}, Never: []string{`no pods`, `deleted or evicted`},
}, {
	Group: "finalized", Causes: "stuckTerminating podDeleted",
	Kind: "StatefulSet", Link: "env",
	Commands: []string{`patch pod {pod} -p {"metadata":{"finalizers":["example.com/backup"]}}`, "delete pod {pod} --wait=false"},
	Want:     []string{`Why Pod finalized-0 has been stuck in Terminating`, `finalizer example.com/backup`}, Never: []string{`no pods`},
}, {
	Group: "mesh-native", Causes: "oomKilled",
	Network: "mesh", NativeSidecar: "istio-proxy", IsJava: true,
	Commands: []string{"exec {pod} -c istio-proxy -- /busybox touch /scratch/leak"},
	Want:     []string{`Why .*crash loop`, `mesh proxy istio-proxy was OOM-killed with a memory limit of 96Mi`},
}, {
	Group: "mesh-plain", Causes: "crashed",
	Network: "mesh", Sidecar: "linkerd-proxy", Protocol: kip848,
	Commands: []string{"exec {pod} -c linkerd-proxy -- /busybox touch /scratch/fail"},
	Want:     []string{`Why .*crash loop`, `mesh proxy linkerd-proxy ended with exit code 1`, `logs mesh-plain` + pod + ` -c linkerd-proxy`},
}, {
	Group: "shipper", NativeSidecar: "log-shipper",
	Commands: []string{"exec {pod} -c log-shipper -- /busybox touch /scratch/fail"},
	Want:     []string{isFine, `crash loop: log-shipper ended with exit code 1`}, Never: []string{`Why [^.]*(crash|exit)`},
}, {
	Group: "unready", HTTPReadiness: true, Protocol: kip848, Message: "unhealthy",
	Want: []string{isFine, `has not been Ready since`, `consumer fails its readiness probe`}, Never: []string{`node that`},
}, {
	Group: "argo-ref", Causes: "crashed rollout",
	LendsTemplate: true, Link: "env", Protocol: kip848, Commands: []string{setImage("deploy/argo-ref", NewImage)},
	Want: []string{
		`rollout shop/argo-ref`, `crash loop since the rollout of revision 2`, `KeyError: 'DATABASE_URL'`,
		`kubectl argo rollouts --context \w+ -n shop undo argo-ref --to-revision=1`,
	},
	Never: []string{`scaled`},
}, {
	Group: "argo-scaled", Causes: "scaledDown",
	Kind: "Rollout", Link: "env", IsJava: true, Commands: []string{"scale rollout/argo-scaled --replicas 0"},
	Want: []string{`rollout shop/argo-scaled`, `scaled from 1 to 0`, `scale rollout.argoproj.io/argo-scaled --replicas=1`},
}, {
	Group: "keda-paused", Causes: "scaledDown",
	UsesKEDA: true, Link: "env", IsJava: true, Protocol: kip848,
	Commands: []string{"annotate scaledobject/keda-paused autoscaling.keda.sh/paused-replicas=0"},
	Want:     []string{`ScaledObject keda-paused is paused`, `annotate scaledobject/keda-paused autoscaling.keda.sh/paused-replicas-`},
	Never:    []string{`--replicas`},
}, {
	Group: "pod-set", Causes: "crashed",
	Kind: "StrimziPodSet", Replicas: 2, IsJava: true, Before: []string{"adopt"}, Message: "fail",
	Want: []string{`strimzipodset shop/pod-set`, `crash loop|failed|exit code 1`, `cannot process an invoice`},
}, {
	Group: "resized", Causes: "restartedInPlace",
	IsJava:   true,
	Commands: []string{`patch pod {pod} --subresource resize -p {"spec":{"containers":[{"name":"consumer","resources":{"limits":{"memory":"300Mi"}}}]}}`},
	Want:     []string{isFine, `resized` + pod + ` was restarted for a resize`}, Never: []string{`deleted`, `exit code`},
}, {
	Group: "pod-limit", Causes: "oomKilled",
	HasPodLimit: true, Message: "oom",
	Want: []string{`OOM-killed with a pod-level memory limit of 96Mi`}, Never: []string{`no memory limit|without a memory limit`},
}, {
	Group: "busy", IsJava: true, IsBusy: true, Message: "garbled",
	Want: []string{`Unknown magic byte|RecordDeserializationException|The kubelet may have rotated it`},
}, {
	Group: "new-topic", Causes: "rollout",
	IsJava: true, Protocol: kip848, Commands: []string{"set env deploy/new-topic TOPIC=shipper"},
	Want:  []string{`Why Probably because of the rollout of revision 2.*variable TOPIC.*do not subscribe to new-topic, but to shipper`, `--to-revision=1`},
	Never: []string{`Lag none`},
}, {
	Group: "typo", Causes: "rollout",
	IsJava: true, Commands: []string{"set env deploy/typo TOPIC=typos"},
	Want:  []string{`typos does not exist`, `Lag \d+ messages in typo,`, `Why Probably because of the rollout of revision 2.*variable TOPIC`, `--to-revision=1`},
	Never: []string{`Lag none`},
}, {
	// librdkafka does not join a group while none of its topics exists.
	Group: "unjoined", Causes: "rollout",
	Link: "env", Commands: []string{"set env deploy/unjoined TOPIC=typos"},
	Want: []string{`none has joined the group since the rollout of revision 2.*variable TOPIC`, `--to-revision=1`}, Never: []string{`Lag none`},
}}
