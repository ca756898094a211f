package podfaults

import "slices"

// These are the consumer's images. NewImage needs DATABASE_URL, and AbsentImage names a closed port as its registry.
const (
	Image       = "registry.example.com/billing:2.3"
	NewImage    = "registry.example.com/billing:2.4"
	AbsentImage = "127.0.0.1:1/billing:2.5"
)

const (
	pod       = `-\w{5,10}-\w{5}`
	noAddress = `10\.244\.0\.\d+`
	notFound  = `Pods Not used`
)

func setImage(workload, image string) string { return "set image " + workload + " consumer=" + image }

// Demo holds the groups that kraftside demo replays. recordDemo in test/live/node causes the faults that are in Kafka.
var Demo = []Case{{
	Group: "mailer", Replicas: 2, Link: "env", Topic: "signups", Authenticates: true,
	Want: []string{`^CRITICAL`, `In the cluster`, `ACL that allowed User:mailer READ on topic signups was deleted`},
}, {
	// A rolling update may keep an old pod, depending on whether the new pods are seen as ready before they crash.
	Group: "billing", Causes: "crashed rollout",
	Replicas: 2, Link: "env", Topic: "invoices", Authenticates: true, Recreate: true,
	Commands: []string{setImage("deploy/billing", NewImage)},
	Want: []string{
		`deployment shop/billing`, `[Bb]oth pods are in a crash loop`, `rollout of revision 2`, `from billing:2.3 to billing:2.4`, `KeyError: 'DATABASE_URL'`,
		`kubectl --context \w+ -n shop rollout undo deployment/billing --to-revision=1`,
	},
}, {
	Group: "payments", Replicas: 2, Link: "env", Topic: "orders", Authenticates: true, Protocol: "consumer",
	Want: []string{isFine, `broker 3 moved from rack-3 to rack-4`, `broker 3 rejoined the ISR`},
}}

// All holds the failures, the traps and the other kinds of workload. The expectations were written before the first run.
var All = slices.Concat(failures, traps, others)

var failures = []Case{{
	Group: "oom", Causes: "oomKilled",
	Message: "oom",
	Want:    []string{`deployment shop/oom`, `oom` + pod, `OOM-killed`, `memory limit of 96Mi`},
	Never:   []string{`rollout`, noAddress},
}, {
	Group: "exits", Causes: "crashed",
	Replicas: 2, Before: []string{"set env deploy/exits REGION=eu"}, Message: "fail",
	Want:  []string{`deployment shop/exits`, `crash loop`, `exit code 1`, `ValueError: cannot process`},
	Never: []string{`rollout undo`, `since the rollout`, `OOM`, noAddress},
}, {
	Group: "hung", Causes: "hung probeFailed",
	Liveness: true, IgnoresTerm: true, Message: "hang",
	Want:  []string{`deployment shop/hung`, `Why .*(hangs|hung|stopped).* liveness probe`},
	Never: []string{`OOM`, `because .{0,40}liveness`, `[Rr]elax`, noAddress},
}, {
	Group: "probed", Causes: "probeFailed",
	Liveness: true, Message: "unhealthy",
	Want: []string{isFine, `probed` + pod + ` .*liveness probe`}, Never: []string{`OOM`, `crash`, noAddress},
}, {
	Group: "bad-image", Link: "env", Commands: []string{setImage("deploy/bad-image", AbsentImage)},
	Want: []string{isFine, `Pods .*cannot pull`}, Never: []string{`rollout undo`, `Why [^.]*pull`},
}, {
	Group: "recreated", Causes: "imagePull rollout",
	Link: "env", Recreate: true, Commands: []string{setImage("deploy/recreated", AbsentImage)},
	Want: []string{`deployment shop/recreated`, `cannot pull`, `rollout of revision 2`, `billing:2.5`, `rollout undo deployment/recreated --to-revision=1`},
}, {
	Group: "bad-config", Causes: "crashed rollout",
	Replicas: 2, Link: "clientID",
	Commands: []string{"set env deploy/bad-config POOL_SIZE=ten API_KEY=" + SecretValue},
	Want:     []string{`[Bb]oth pods are in a crash loop`, `rollout of revision 2`, `API_KEY and POOL_SIZE`, `ValueError: invalid literal`, `--to-revision=1`},
}, {
	Group: "scaled", Causes: "scaledDown",
	Link: "args", Commands: []string{"scale deploy/scaled --replicas 0"},
	Want: []string{`deployment shop/scaled`, `scaled from 1 to 0 replicas at`, `scale deployment/scaled --replicas=1`}, Never: []string{`rollout`},
}, {
	Group: "evicted", Causes: "evicted",
	Message: "fill",
	Want:    []string{`evicted` + pod + ` was evicted`, `(?i)emptyDir`}, Never: []string{`OOM`, `137`, noAddress},
}, {
	Group: "drained", Causes: "podDeleted",
	Commands: []string{"evict {pod}"},
	Want:     []string{isFine, `drained` + pod + ` was deleted or evicted`}, Never: []string{`rollout`, `crash`, `grace period`},
}, {
	Group: "deleted", Causes: "podDeleted",
	Commands: []string{"delete pod {pod} --wait=false"},
	Want:     []string{isFine, `deleted` + pod + ` was deleted or evicted`}, Never: []string{`rollout`, `crash`, `grace period`},
}, {
	Group: "killed", Causes: "podDeleted",
	IgnoresTerm: true, Commands: []string{"delete pod {pod} --wait=false"},
	Want: []string{isFine, `killed` + pod + ` was deleted or evicted`, `grace period`}, Never: []string{`rollout`, `OOM`},
}, {
	Group: "pending", Causes: "unschedulable rollout",
	Link: "annotation", Recreate: true, Commands: []string{"set resources deploy/pending --requests cpu=64"},
	Want: []string{`deployment shop/pending`, `cannot be scheduled`, `Insufficient cpu`, `rollout of revision 2`, `cpu request`, `--to-revision=1`},
}}

// Bystander is a crash-looping pod in the host's network. It also names the pod that takes over the address of the group reused.
const Bystander = "bystander"

var traps = []Case{{
	Group: "node-port", Network: "nodePort", Message: "hang", Want: []string{notFound}, Never: []string{`crash`, Bystander},
}, {
	Group: "node-port-oom", Causes: "oomKilled",
	Network: "nodePort", Link: "env", Message: "oom",
	Want: []string{`deployment shop/node-port-oom`, `OOM-killed`}, Never: []string{Bystander},
}, {
	Group: "host-network", Network: "host", Message: "hang", Want: []string{notFound}, Never: []string{`crash`, Bystander},
}, {
	Group: "reused", Causes: "podDeleted",
	Commands: []string{"reuse {pod}"}, Want: []string{notFound}, Never: []string{`crash loop`, Bystander},
}, {
	Group: "roll-a", Causes: "rollout",
	Replicas: 2, Commands: []string{"rollout restart deploy/roll-a"},
	Want: []string{isFine, `deployment shop/roll-a`, `rollout of revision 2`}, Never: []string{`roll-b`},
}, {
	Group: "roll-b", Causes: "rollout",
	Replicas: 2, Commands: []string{"rollout restart deploy/roll-b"},
	Want: []string{isFine, `deployment shop/roll-b`, `rollout of revision 2`}, Never: []string{`roll-a`},
}, {
	Group: "break-a", Causes: "crashed rollout",
	Recreate: true, Commands: []string{setImage("deploy/break-a", NewImage)},
	Want: []string{notFound, `--workload`}, Never: []string{`crash loop`, `rollout undo`},
}, {
	Group: "break-b", Causes: "crashed rollout",
	Recreate: true, Commands: []string{setImage("deploy/break-b", NewImage)}, Flags: []string{"--workload", "deploy/break-b"},
	Want: []string{`crash loop`, `rollout undo deployment/break-b`}, Never: []string{`break-a`},
}, {
	Group: "pair", Causes: "oomKilled",
	Link: "env", Second: "pair-second", Message: "oom", Want: []string{`OOM-killed`},
}, {
	Group: "pair-second", Kind: Shared, Message: "hang",
	Want: []string{`deployment shop/pair`, `thread dump`}, Never: []string{`OOM`, `crash`},
}, {
	Group: "twin", Causes: "scaledDown",
	Link: "env", Commands: []string{"scale deploy/twin --replicas 0"},
	Want: []string{notFound, `shop/twin`, `staging/twin`}, Never: []string{`scaled`},
}, {
	Group: "old-pod-hangs", Readiness: true, Message: "hang", Commands: []string{setImage("deploy/old-pod-hangs", NewImage)},
	Want: []string{`stalled`}, Never: []string{`rollout undo`, `Why [^.]*crash`, `KeyError`},
}}

var others = []Case{{
	Group: "stateful", Causes: "crashed rollout",
	Kind: "StatefulSet", Link: "instanceID", Commands: []string{setImage("sts/stateful", NewImage)},
	Want: []string{`statefulset shop/stateful`, `crash loop`, `rollout of revision 2`, `KeyError: 'DATABASE_URL'`},
}, {
	Group: "nightly", Causes: "suspended",
	Kind: "CronJob", Link: "env", Commands: []string{`patch cronjob/nightly -p {"spec":{"suspend":true}}`},
	Want: []string{`cronjob shop/nightly`, `suspended`}, Never: []string{`crash`},
}, {
	Group: "autoscaled", Causes: "scaledDown",
	Replicas: 2, Commands: []string{"autoscale deploy/autoscaled --max 1"},
	Want: []string{isFine, `autoscaler`, `from 2 to 1`},
}, {
	Group: "retries", Message: "retry",
	Want: []string{`retries` + pod, `Could not process retries \[0\] at offset`}, Never: []string{`crash`, noAddress},
}, {
	Group: "bad-probe", Causes: "probeFailed",
	Liveness: true, Before: []string{"set env deploy/bad-probe HEALTHY_SECONDS=100"},
	Want: []string{`liveness probe`}, Never: []string{`hung|hangs`, `OOM`},
}, {
	Group: "no-secret", Causes: "cannotStart rollout",
	Link: "env", Recreate: true,
	Commands: []string{`patch deploy/no-secret --type json -p [{"op":"add","path":"/spec/template/spec/containers/0/envFrom/-","value":{"secretRef":{"name":"db"}}}]`},
	Want:     []string{`cannot start`, `secret "db" not found`, `--to-revision=1`},
}}

// isFine matches the answer about a group without a problem. A group that began on a backlog has a remark about that.
const isFine = `^(OK|INFO .*had no committed offset)`
