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

	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/text/humanize"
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
	byTopic      link = "topicInPodTemplate"
)

var linkPhrases = map[link]string{
	byFlag: "--workload", byRule: "a group rule", byAnnotation: "its annotation", byMemberID: "the pod name in a member's ID",
	byAddress: "a member's address", byTemplate: "the group ID in its pod template", byTopic: "the topic in its pod template",
}

const (
	// groupsAnnotation lists a workload's groups, separated by commas.
	groupsAnnotation = "kraftside.io/groups"
	ruleLabel        = podfacts.WorkloadLabel
	// maxAddresses limits the lookups, each of which makes the API server scan its pods.
	maxAddresses = 6
)

// finder searches a cluster for a group's workload.
type finder struct {
	*Cluster
	*Subject
	members []*member
	// scope holds the namespaces to search. "" stands for all of them.
	scope []string

	mu sync.Mutex
	// unread holds the error of each kind that could not be searched. hasRead is set once any list has been read.
	unread  map[string]error
	hasRead bool
	// isNarrowed is set if some list was forbidden across namespaces. isPartial is set if there were too many pods to search.
	isNarrowed, isPartial bool
}

// templateKinds lists the kinds whose objects are searched for the group's ID.
var templateKinds = []string{deployment, statefulSet, daemonSet, cronJob, argoRollout}

func (f *finder) find(ctx context.Context, choice Choice) (*object, link, error) {
	via := byFlag
	if choice == (Choice{}) && f.Group != nil {
		// The label may have another meaning, which it had the right to before kraftside gave it one.
		if ruled, err := ParseChoice(f.Group.Labels[ruleLabel]); err == nil {
			choice, via = ruled, byRule
		}
	}
	f.scope = f.Namespaces
	if choice.namespace != "" || len(f.scope) == 0 {
		f.scope = []string{choice.namespace}
	}
	var found []*object
	noun := "group"
	switch {
	case choice != (Choice{}):
		found = f.chosen(ctx, choice)
	case f.IsTopic:
		found, via, noun = f.discoverProducers(ctx), byTopic, "topic"
	default:
		found, via = f.discover(ctx)
	}
	switch {
	case len(found) == 1:
		return found[0], via, nil
	case len(found) > 1:
		return nil, "", fmt.Errorf("%s fit the %s; choose one, as with --workload %s", describeAll(found), noun, flagFor(found[0]))
	case !f.hasRead && hasStatus(f.firstError(), http.StatusForbidden):
		return nil, "", fmt.Errorf("you may not view the workloads%s; choose a namespace with -n", f.where())
	case !f.hasRead:
		return nil, "", fmt.Errorf("cannot query Kubernetes%s: %w", f.inContext(), f.firstError())
	}
	problem := "no workload" + f.where() + " is linked to the " + noun
	if choice != (Choice{}) {
		problem = linkPhrases[via] + " selects no workload" + f.where()
	}
	if gap := f.describeGap(ctx); gap != "" {
		problem += " (" + strings.ToLower(gap[:1]) + strings.TrimSuffix(gap[1:], ".") + ")"
	}
	if choice == (Choice{}) {
		problem += "; " + f.suggest(ctx)
	}
	return nil, "", errors.New(problem)
}

func (f *finder) inContext() string {
	if f.Context == "" {
		return ""
	}
	return " in context " + humanize.Name(f.Context)
}

// searched returns the namespaces in which every readable kind was searched.
func (f *finder) searched() []string {
	if f.isNarrowed {
		return []string{f.DefaultNamespace}
	}
	return f.scope
}

func (f *finder) where() string {
	scope := f.searched()
	if scope[0] == "" {
		return f.inContext()
	}
	return " in namespace " + humanize.Or(humanize.Names(scope)) + strings.Replace(f.inContext(), " in", " of", 1)
}

func describeAll(all []*object) string {
	var names []string
	for _, o := range all {
		names = append(names, o.String())
	}
	return humanize.And(humanize.Limit(names, 4))
}

func flagFor(o *object) string { return humanize.ShellWord(o.Metadata.Namespace + "/" + o.resource()) }

func distinct(all []*object) []*object {
	slices.SortFunc(all, func(a, b *object) int { return strings.Compare(a.String(), b.String()) })
	return slices.CompactFunc(all, func(a, b *object) bool { return a.String() == b.String() })
}

// chosen returns the workloads that the user's choice selects. A selector applies to pods too, because their labels are the better known.
func (f *finder) chosen(ctx context.Context, c Choice) []*object {
	switch {
	case c.selector != "":
		found := f.followTemplates(ctx, f.workloads(ctx, templateKinds, c.selector, ""))
		return distinct(append(found, f.owners(ctx, f.pods(ctx, c.selector, ""))...))
	case c.kind == podKind:
		return f.owners(ctx, f.pods(ctx, "", "metadata.name="+c.name))
	case apiGroups[c.kind] != "" && c.group == "":
		found := f.workloads(ctx, []string{c.kind}, "", "metadata.name="+c.name)
		if len(found) > 0 || f.unread[c.kind] == nil && c.kind != argoRollout {
			return f.followTemplates(ctx, found)
		}
	}
	found := f.ownersWhere(ctx, func(p *pod) bool {
		owner := p.Metadata.owner()
		return owner.Name == c.name || isChildName(c.name, owner)
	})
	return slices.DeleteFunc(found, func(o *object) bool { return !strings.EqualFold(o.kind, c.kind) || o.Metadata.Name != c.name })
}

// discover returns the workloads that the strongest link selects.
func (f *finder) discover(ctx context.Context) ([]*object, link) {
	var all, addressed []*object
	var searching sync.WaitGroup
	searching.Go(func() { all = f.workloads(ctx, templateKinds, "", "") })
	searching.Go(func() { addressed = f.byAddress(ctx) })
	searching.Wait()
	where := func(fits func(*object) bool) []*object {
		return slices.DeleteFunc(slices.Clone(all), func(o *object) bool { return !fits(o) })
	}
	annotated := where(func(o *object) bool { return lists(&o.Metadata, f.ID) || lists(&o.template().Metadata, f.ID) })
	templated := where(func(o *object) bool { return len(o.template().Spec.containersOf(f.ID)) > 0 })
	// Copies of a workload in other namespaces share everything but their addresses.
	for _, candidates := range []struct {
		found []*object
		via   link
	}{{annotated, byAnnotation}, {f.byMemberID(ctx, all), byMemberID}, {templated, byTemplate}} {
		found := f.followTemplates(ctx, candidates.found)
		confirmed := slices.DeleteFunc(slices.Clone(addressed), func(a *object) bool {
			return !slices.ContainsFunc(found, func(o *object) bool { return o.String() == a.String() })
		})
		switch {
		case len(confirmed) > 0:
			return confirmed, byAddress
		case len(found) > 0 && candidates.via == byTemplate: // the address may be a proxy's, and the template a copy's
			return append(found, addressed...), byTemplate
		case len(found) > 0:
			return found, candidates.via
		}
	}
	if len(addressed) > 0 || f.unread[podKind] != nil || !f.hasRead {
		return addressed, byAddress
	}
	return f.discoverInPods(ctx)
}

// discoverInPods looks for the same links in the pods themselves, for the controllers whose templates cannot be read.
func (f *finder) discoverInPods(ctx context.Context) ([]*object, link) {
	linkOf := func(p *pod) link {
		isInstance := func(m *member) bool { return m.InstanceID == p.name() }
		switch {
		case lists(&p.Metadata, f.ID):
			return byAnnotation
		case slices.ContainsFunc(f.members, isInstance):
			return byMemberID
		case len(p.Spec.containersOf(f.ID)) > 0:
			return byTemplate
		}
		return ""
	}
	var via link
	found := f.ownersWhere(ctx, func(p *pod) bool {
		own := linkOf(p)
		via = cmp.Or(via, own)
		return own != ""
	})
	return found, via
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
func (f *finder) byAddress(ctx context.Context) []*object {
	var addresses []string
	members := f.recent()
	for _, m := range members {
		if a := m.address(); a != "" && len(addresses) < maxAddresses && !slices.Contains(addresses, a) {
			addresses = append(addresses, a)
		}
	}
	pods := inParallel(addresses, func(address string) []*pod { return f.pods(ctx, "", "status.podIP="+address) })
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
func (f *finder) byMemberID(ctx context.Context, all []*object) (found []*object) {
	members := f.recent()
	members = members[:min(len(members), maxAddresses)]
	for _, o := range all {
		for _, m := range members {
			rest, isPrefix := strings.CutPrefix(m.InstanceID, o.Metadata.Name)
			fits := o.kind == statefulSet && isPrefix && ordinal.MatchString(rest)
			if hash := replicaSetIn(m.InstanceID+" "+m.ClientID, o); hash != "" {
				set, err := f.object(ctx, replicaSet, o.Metadata.Namespace, o.Metadata.Name+hash)
				fits = set != nil || err != nil // the ReplicaSet only tells copies apart
			}
			if fits {
				found = append(found, o)
				break
			}
		}
	}
	return found
}

// replicaSetIn returns the suffix of the ReplicaSet whose pod's name occurs in id, or "".
func replicaSetIn(id string, o *object) string {
	for o.children() == replicaSet && o.Metadata.Name != "" {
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
	if len(f.members) == 0 || f.members[0].leftAt == 0 || f.searched()[0] == "" {
		return advice
	}
	events := inParallel(f.searched(), func(namespace string) []*event {
		found, _ := list[event](ctx, f.Cluster, "Event", namespace, "", "reason=Killing") // the advice holds without them
		return found
	})
	var names []string
	for _, e := range events {
		if delay := f.members[0].leftAt - e.last(); -skew <= delay && delay <= cleanStop && e.stopsContainer() {
			names = append(names, humanize.Name(e.InvolvedObject.Name))
		}
	}
	if slices.Sort(names); len(names) == 0 {
		return advice
	}
	return advice + ", perhaps the owner of a pod that stopped when the last member left: " + humanize.Or(humanize.Limit(slices.Compact(names), 3))
}
