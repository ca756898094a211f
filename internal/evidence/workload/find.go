package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kraftside/kraftside/internal/answer/humanize"
)

// link says how a workload was tied to a group. The values are API.
type link string

const (
	byFlag       link = "flag"
	byRule       link = "groupRule"
	byAnnotation link = "annotation"
	byMemberID   link = "memberId"
	byAddress    link = "address"
	byTemplate   link = "podTemplate"
)

var linkPhrases = map[link]string{
	byFlag: "--workload", byRule: "a group rule", byAnnotation: "its annotation", byMemberID: "the pod name in a member's ID",
	byAddress: "a member's address", byTemplate: "the group ID in its pod template",
}

const (
	// groupsAnnotation lists a workload's groups, separated by commas.
	groupsAnnotation = "kraftside.io/groups"
	// ruleLabel is the label with which a group rule names a workload.
	ruleLabel = "workload"
	// maxAddresses limits the lookups, each of which makes the API server scan its pods.
	maxAddresses = 6
)

// Choice is the user's choice of a workload. The zero value is none.
type Choice struct{ namespace, kind, name, selector string }

var kindNames = map[string]string{
	"deploy": deployment, "deployment": deployment, "sts": statefulSet, "statefulset": statefulSet, "ds": daemonSet, "daemonset": daemonSet,
	"cj": cronJob, "cronjob": cronJob, "job": job, "rs": replicaSet, "replicaset": replicaSet, "po": podKind, "pod": podKind,
}

var objectName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$`)

// ParseChoice parses [NAMESPACE/]KIND/NAME, or a label selector.
func ParseChoice(text string) (c Choice, err error) {
	if strings.ContainsAny(text, "=(!") {
		return Choice{selector: text}, nil
	}
	parts := strings.Split(text, "/")
	if len(parts) == 3 {
		c.namespace, parts = parts[0], parts[1:]
	}
	kind, _, _ := strings.Cut(strings.ToLower(parts[0]), ".") // as in deployment.apps
	c.kind, c.name = cmp.Or(kindNames[kind], kindNames[strings.TrimSuffix(kind, "s")]), parts[len(parts)-1]
	if len(parts) != 2 || c.kind == "" || !objectName.MatchString(c.name) || c.namespace != "" && !objectName.MatchString(c.namespace) {
		return c, fmt.Errorf("%s is neither [NAMESPACE/]KIND/NAME, such as deploy/billing, nor a label selector, such as app=billing", humanize.Name(text))
	}
	return c, nil
}

// finder searches a cluster for a group's workload.
type finder struct {
	*Cluster
	*Subject
	members []*member
	// scope holds the namespaces to search. "" stands for all of them.
	scope []string
}

// templateKinds lists the kinds whose objects are searched for the group's ID.
var templateKinds = []string{deployment, statefulSet, daemonSet, cronJob}

func (f *finder) find(ctx context.Context, choice Choice) (*object, link, error) {
	via := byFlag
	if choice == (Choice{}) && f.Group != nil {
		// The label may have another meaning, which it had the right to before kraftside gave it one.
		if ruled, err := ParseChoice(f.Group.Labels[ruleLabel]); err == nil {
			choice, via = ruled, byRule
		}
	}
	search := func() ([]*object, error) { return f.chosen(ctx, choice) }
	if choice == (Choice{}) {
		search = func() (found []*object, err error) { found, via, err = f.discover(ctx); return found, err }
	}
	if f.scope = f.Namespaces; choice.namespace != "" || len(f.scope) == 0 {
		f.scope = []string{choice.namespace}
	}
	found, err := search()
	if hasStatus(err, http.StatusForbidden) && f.scope[0] == "" {
		f.scope = []string{f.DefaultNamespace}
		found, err = search()
	}
	switch {
	case hasStatus(err, http.StatusForbidden):
		return nil, "", fmt.Errorf("you may not view the workloads%s; choose a namespace with -n", f.where())
	case err != nil:
		return nil, "", fmt.Errorf("cannot query Kubernetes%s: %w", f.inContext(), err)
	case len(found) == 1:
		return found[0], via, nil
	case len(found) > 1:
		return nil, "", fmt.Errorf("%s fit the group; choose one, as with --workload %s", describeAll(found), flagFor(found[0]))
	case choice != Choice{}:
		return nil, "", fmt.Errorf("%s selects no workload%s", linkPhrases[via], f.where())
	}
	return nil, "", errors.New("no workload" + f.where() + " is linked to the group; " + f.suggest(ctx))
}

func (f *finder) inContext() string {
	if f.Context == "" {
		return ""
	}
	return " in context " + humanize.Name(f.Context)
}

func (f *finder) where() string {
	if f.scope[0] == "" {
		return f.inContext()
	}
	return " in namespace " + humanize.Or(humanize.Names(f.scope)) + strings.Replace(f.inContext(), " in", " of", 1)
}

func describeAll(all []*object) string {
	var names []string
	for _, o := range all {
		names = append(names, o.String())
	}
	return humanize.And(humanize.Limit(names, 4))
}

func flagFor(o *object) string { return humanize.ShellWord(o.Metadata.Namespace + "/" + o.resource()) }

// gather runs a request in each namespace of the scope, for each of some values.
func gather[T any](f *finder, values []string, request func(namespace, value string) ([]*T, error)) (all []*T, err error) {
	var tasks []func() error
	var mu sync.Mutex
	for _, namespace := range f.scope {
		for _, value := range values {
			tasks = append(tasks, func() error {
				found, err := request(namespace, value)
				mu.Lock()
				defer mu.Unlock()
				all = append(all, found...)
				return err
			})
		}
	}
	err = concurrently(tasks...)
	return all, err
}

func distinct(all []*object) []*object {
	slices.SortFunc(all, func(a, b *object) int { return strings.Compare(a.String(), b.String()) })
	return slices.CompactFunc(all, func(a, b *object) bool { return a.String() == b.String() })
}

// chosen returns the workloads that the user's choice selects. A selector applies to pods too, because their labels are the better known.
func (f *finder) chosen(ctx context.Context, c Choice) ([]*object, error) {
	kinds, labels, fields := templateKinds, c.selector, ""
	if c.selector == "" {
		kinds, fields = []string{c.kind}, "metadata.name="+c.name
	}
	var found []*object
	if c.kind != podKind {
		var err error
		found, err = gather(f, kinds, func(namespace, kind string) ([]*object, error) {
			return f.objects(ctx, kind, namespace, labels, fields)
		})
		if err != nil || c.selector == "" {
			return distinct(found), err
		}
	}
	pods, err := gather(f, []string{podKind}, func(namespace, kind string) ([]*pod, error) {
		return list[pod](ctx, f.Cluster, kind, namespace, labels, fields)
	})
	if err != nil {
		return nil, err
	}
	owners, err := f.owners(ctx, pods)
	return distinct(append(found, owners...)), err
}

// owners returns the workloads of some pods. A pod that no known kind of controller owns is its own workload.
func (f *finder) owners(ctx context.Context, pods []*pod) (all []*object, err error) {
	seen := make(map[string]bool)
	for _, p := range pods {
		top, uid := &object{kind: podKind, Metadata: p.Metadata}, cmp.Or(p.Metadata.owner().UID, p.Metadata.UID)
		if top.Spec.Template.Spec = p.Spec; seen[uid] || len(seen) == maxAddresses {
			continue
		}
		seen[uid] = true
		for range 2 { // a ReplicaSet's Deployment, or a Job's CronJob
			if owner := top.Metadata.owner(); apiGroups[owner.Kind] != "" {
				next, err := f.object(ctx, owner.Kind, p.Metadata.Namespace, owner.Name)
				if err != nil {
					return nil, err
				}
				top = cmp.Or(next, top)
			}
		}
		all = append(all, top)
	}
	return distinct(all), nil
}

// discover returns the workloads that the strongest link selects.
func (f *finder) discover(ctx context.Context) ([]*object, link, error) {
	var all, addressed []*object
	err := concurrently(func() (err error) {
		all, err = gather(f, templateKinds, func(namespace, kind string) ([]*object, error) { return f.objects(ctx, kind, namespace, "", "") })
		return err
	}, func() (err error) {
		addressed, err = f.byAddress(ctx)
		return err
	})
	if err != nil {
		return nil, "", err
	}
	identified, err := f.byMemberID(ctx, all)
	where := func(fits func(*object) bool) []*object {
		return distinct(slices.DeleteFunc(slices.Clone(all), func(o *object) bool { return !fits(o) }))
	}
	annotated := where(func(o *object) bool { return lists(&o.Metadata, f.ID) || lists(&o.template().Metadata, f.ID) })
	templated := where(func(o *object) bool { return len(o.template().Spec.containersOf(f.ID)) > 0 })
	// Copies of a workload in other namespaces share everything but their addresses.
	for _, candidates := range []struct {
		found []*object
		via   link
	}{{annotated, byAnnotation}, {identified, byMemberID}, {templated, byTemplate}} {
		confirmed := slices.DeleteFunc(slices.Clone(addressed), func(a *object) bool {
			return !slices.ContainsFunc(candidates.found, func(o *object) bool { return o.String() == a.String() })
		})
		switch {
		case len(confirmed) > 0:
			return confirmed, byAddress, err
		case len(candidates.found) > 0 && candidates.via == byTemplate: // the address may be a proxy's, and the template a copy's
			return append(candidates.found, addressed...), byTemplate, err
		case len(candidates.found) > 0:
			return candidates.found, candidates.via, err
		}
	}
	return addressed, byAddress, err
}

func lists(m *metadata, group string) bool {
	listed := m.Annotations[groupsAnnotation]
	return listed != "" && slices.ContainsFunc(strings.Split(listed, ","), func(name string) bool { return strings.TrimSpace(name) == group })
}

// recent returns the members that show what runs the group now: the current ones or, without any, the last to leave.
func (f *finder) recent() []*member {
	return slices.DeleteFunc(slices.Clone(f.members), func(m *member) bool {
		first := f.members[0]
		return first.isCurrent && !m.isCurrent || !first.isCurrent && m.leftAt < first.leftAt-rolloutLead
	})
}

// byAddress returns the workloads of the pods that had the members' addresses.
func (f *finder) byAddress(ctx context.Context) ([]*object, error) {
	var addresses []string
	members := f.recent()
	for _, m := range members {
		if a := m.address(); a != "" && len(addresses) < maxAddresses && !slices.Contains(addresses, a) {
			addresses = append(addresses, a)
		}
	}
	pods, err := gather(f, addresses, func(namespace, address string) ([]*pod, error) {
		return list[pod](ctx, f.Cluster, podKind, namespace, "", "status.podIP="+address)
	})
	if err != nil {
		return nil, err
	}
	pods = slices.DeleteFunc(pods, func(p *pod) bool { return !slices.ContainsFunc(members, p.hadAddress) })
	// If the group has several workloads, the problem is in one that owns an affected partition.
	affected := slices.DeleteFunc(slices.Clone(pods), func(p *pod) bool {
		return !slices.ContainsFunc(members, func(m *member) bool { return m.isAffected && p.hadAddress(m) })
	})
	if len(affected) > 0 {
		pods = affected
	}
	return f.owners(ctx, pods)
}

// generated matches the random part of a name, for which Kubernetes uses no vowels.
const generated = `[bcdfghjklmnpqrstvwxz2456789]`

var (
	// deploymentPod matches the rest of the name of a Deployment's pod, and captures the ReplicaSet's part.
	deploymentPod = regexp.MustCompile(`^(-` + generated + `{5,10})-` + generated + `{5}([^a-z0-9]|$)`)
	ordinal       = regexp.MustCompile(`^-\d+([^a-z0-9]|$)`)
)

// byMemberID returns the workloads whose pod names occur in the members' IDs. A StatefulSet's pod names are too ordinary to count in
// a client ID.
func (f *finder) byMemberID(ctx context.Context, all []*object) (found []*object, err error) {
	members := f.recent()
	members = members[:min(len(members), maxAddresses)]
	for _, o := range all {
		for _, m := range members {
			rest, isPrefix := strings.CutPrefix(m.InstanceID, o.Metadata.Name)
			fits := o.kind == statefulSet && isPrefix && ordinal.MatchString(rest)
			if hash := replicaSetIn(m.InstanceID+" "+m.ClientID, o); hash != "" {
				set, err := f.object(ctx, replicaSet, o.Metadata.Namespace, o.Metadata.Name+hash)
				if err != nil {
					return nil, err
				}
				fits = set != nil
			}
			if fits {
				found = append(found, o)
				break
			}
		}
	}
	return distinct(found), nil
}

// replicaSetIn returns the suffix of the ReplicaSet whose pod's name occurs in id, or "".
func replicaSetIn(id string, o *object) string {
	for o.kind == deployment && o.Metadata.Name != "" {
		_, rest, found := strings.Cut(id, o.Metadata.Name)
		if match := deploymentPod.FindStringSubmatch(rest); match != nil {
			return match[1]
		} else if id = rest; !found {
			break
		}
	}
	return ""
}

// suggest says how to choose a workload. Pods that stopped when the last member left are only options, because workloads often roll
// together. The API server has no cache of events, so they are not listed across namespaces.
func (f *finder) suggest(ctx context.Context) string {
	const advice = "choose one with --workload"
	if len(f.members) == 0 || f.members[0].leftAt == 0 || f.scope[0] == "" {
		return advice
	}
	events, _ := gather(f, []string{"Event"}, func(namespace, kind string) ([]*event, error) { // the advice holds without them
		return list[event](ctx, f.Cluster, kind, namespace, "", "reason=Killing")
	})
	var names []string
	for _, e := range events {
		if delay := f.members[0].leftAt - e.last(); -skew <= delay && delay <= cleanStop && e.probe() == "" {
			names = append(names, humanize.Name(e.InvolvedObject.Name))
		}
	}
	if slices.Sort(names); len(names) == 0 {
		return advice
	}
	return advice + ", perhaps the owner of a pod that stopped when the last member left: " + humanize.Or(humanize.Limit(slices.Compact(names), 3))
}
