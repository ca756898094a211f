// Package alerts decides which problems an instance sends notifications about. Each problem has one sender and one alert:
// the owner of a group reports the group, one instance reports the cluster, and a finding that another one explains
// is not reported separately. Times are Unix milliseconds.
package alerts

import (
	"context"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const minute = 60_000

// Rules holds the settings and data sources from which alerts are derived. It is not safe for concurrent use.
type Rules struct {
	Config *config.Notify
	// UIURL is the URL of the web UI, with a trailing slash.
	UIURL string
	// IsOnKubernetes is set if this process runs in a pod.
	IsOnKubernetes bool
	// LacksClusterID is set while neither a broker, a log directory nor the store has provided the cluster's ID.
	LacksClusterID bool
	// Started is the time before which rebalances are not reported.
	Started time.Time
	// Checker returns a checker for a view.
	Checker func(*pipeline.View, time.Time) *diagnose.Checker
	// Sender holds this instance's alerts. PeerRecords returns the encoded notify.Record lists of the peers that may own its groups
	// next, by broker. It may be nil.
	Sender      Sender
	PeerRecords func(context.Context) map[kafka.NodeID][]byte
	// GroupRules returns the operators' group rules, which may be nil.
	GroupRules func() *grouprules.List
	// ReportsCluster reports whether this instance is the one that reports cluster problems. It may query the peers.
	ReportsCluster func(context.Context) bool
	// Diagnosis returns a group's diagnosis from its owner. It returns nil without an error if the group does not exist.
	Diagnosis func(ctx context.Context, group string) (*api.Diagnosis, error)
	// Claims receives what this instance may send, and PeerClaims returns the peers' encoded Claims. Both may be nil.
	Claims     *Claims
	PeerClaims func(context.Context) [][]byte

	exchange    exchange
	hasPresumed bool                         // see resolveOrphans
	histories   map[notify.Key]*claimHistory // of the last observation's claims
	// confirmedByOwner holds, for each alert about a group that has moved, since when the new owner reports the finding.
	// Each observation starts a new map, and copies the entries that still hold.
	confirmedByOwner map[notify.Key]time.Time
}

// Observation holds the problems that one view shows.
type Observation struct {
	// Active lists the problems for which this instance may start an alert.
	Active []notify.Alert
	// Unsteady is the number of groups that the next observation must diagnose again.
	Unsteady int

	*Rules
	view             *pipeline.View
	cluster          string
	now              time.Time
	freshness        pipeline.Freshness
	checker          *diagnose.Checker
	outages          outages
	firingKinds      map[groupProblem]string // the kind of each firing alert about a finding
	sharedCauses     map[notify.Key]string   // see rootcause.Candidate.SharedID
	onsets           map[notify.Key]onset
	bystanders       []claim // see countBystander
	notices          map[groupProblem]notice
	mergedInto       map[notify.Key]string // the printed subject of the alert that stands for a withheld alert
	hosts            map[string]bool       // see isInUse
	fetchedClaims    []claim               // nil until peerClaims has queried the peers
	include, exclude *regexp.Regexp        // nil if not set
	// previouslyConfirmed is the previous observation's confirmedByOwner.
	previouslyConfirmed map[notify.Key]time.Time
	// clusterProblems holds the severity of each cluster problem, including those that another alert or instance reports.
	// Unless seesAllProblems is set, it has only those that show without current metadata.
	clusterProblems          map[notify.Key]diagnose.Severity
	seesAllProblems          bool
	hasUnavailablePartitions bool
	plannedWork              map[subject.ID]bool // the subjects whose alerts brokers.rules has suppressed
	isReporter               *bool               // see reportsCluster
}

// groupProblem identifies the findings of a group that have the same problem.
type groupProblem struct{ group, problem string }

func (r *Rules) newObservation(v *pipeline.View, cluster string, now time.Time) *Observation {
	return &Observation{
		Rules: r, view: v, cluster: cluster, now: now, freshness: v.Freshness(now), checker: r.Checker(v, now),
		outages: recentOutages(v, now.UnixMilli()), include: compile(r.Config.Include), exclude: compile(r.Config.Exclude),
	}
}

// HasUnsentOutage reports whether Observe would find a critical alert about the cluster, a broker or a topic that this instance has yet
// to send. It is much cheaper than Observe if many groups have a problem.
func (r *Rules) HasUnsentOutage(ctx context.Context, v *pipeline.View, cluster string, now time.Time) bool {
	o, firing := r.newObservation(v, cluster, now), r.Sender.Firing()
	isUnsent := func(a notify.Alert) bool {
		const critical = string(diagnose.Critical)
		wasSent := slices.Contains(firing, a.Key) && r.Sender.FiringAlert(a.Key).Severity == critical
		return a.Severity == critical && !wasSent
	}
	return slices.ContainsFunc(o.clusterAlerts(), isUnsent) && o.reportsCluster(ctx)
}

// Observe updates the incidents and finds the problems in v, which must omit the groups that another sidecar owns.
// cluster is the value of the cluster label.
func (r *Rules) Observe(ctx context.Context, v *pipeline.View, cluster string, now time.Time) *Observation {
	o := r.newObservation(v, cluster, now)
	o.previouslyConfirmed, r.confirmedByOwner = r.confirmedByOwner, make(map[notify.Key]time.Time)
	o.firingKinds, o.sharedCauses = make(map[groupProblem]string), make(map[notify.Key]string)
	o.notices, o.mergedInto = make(map[groupProblem]notice), make(map[notify.Key]string)
	o.onsets = make(map[notify.Key]onset)
	o.takeOver(ctx)
	if found := o.clusterAlerts(); len(found) > 0 && o.reportsCluster(ctx) {
		o.Active = o.keepClusterLabels(found)
	}
	o.resolveOrphans(ctx)
	for _, key := range r.Sender.Firing() {
		if key.Class == notify.Finding && key.Cluster == cluster {
			o.firingKinds[groupProblem{key.Group, diagnose.Kind(key.Kind).Problem()}] = key.Kind
		}
	}
	o.checker.UpdateIncidents(func(g *pipeline.Group, diagnosis *incident.Observation) {
		if !diagnosis.IsSteady {
			o.Unsteady++
		}
		if !o.selects(g.ID) {
			o.note(diagnosis, nil, because(api.NotificationIgnored, "notify.groups excludes the group"))
		} else if diagnosis.Outcome != incident.Ignored {
			o.Active = append(o.Active, o.groupAlerts(g, diagnosis)...)
		}
	})
	r.exchange.isUrgent = r.exchange.isUrgent || slices.ContainsFunc(o.Active, func(a notify.Alert) bool { return a.Class != notify.Cluster })
	o.merge(ctx)
	o.holdResolutions(ctx)
	return o
}

// Status says what became of a firing alert that is not in Active. It may query a peer, until ctx is done.
func (o *Observation) Status(ctx context.Context, a *notify.Alert) notify.Status {
	switch {
	case a.Class == notify.Cluster && a.PrecedesClusterID:
		return o.earlyAlertStatus(ctx, a)
	case a.Cluster != o.cluster && o.LacksClusterID:
		return notify.Unknown
	case a.Cluster != o.cluster:
		return notify.Transferred
	case a.Class == notify.Cluster:
		return o.clusterStatus(ctx, a)
	case !o.selects(a.Group):
		return notify.Transferred
	}
	if status, isHandedOver := o.handoverStatus(a); isHandedOver {
		return status
	}
	if a.Class == notify.Pause {
		return o.pauseStatus(a)
	}
	return o.findingStatus(ctx, a)
}

func compile(expression string) *regexp.Regexp {
	if expression == "" {
		return nil
	}
	return regexp.MustCompile(expression) // validated when the configuration was loaded
}

func (o *Observation) selects(group string) bool {
	isIncluded := o.include == nil || o.include.MatchString(group)
	return isIncluded && (o.exclude == nil || !o.exclude.MatchString(group))
}

// link returns the URL of a view of the web UI.
func (o *Observation) link(view string, params url.Values) string {
	if len(params) == 0 {
		return o.UIURL + "#/" + view
	}
	return o.UIURL + "#/" + view + "?" + params.Encode()
}

// linkToIncident returns the URL of an incident with its evidence. The ID can change when two records are merged, so it has the start too.
func (o *Observation) linkToIncident(i *incident.Incident) string {
	params := url.Values{"id": {i.ID}, "at": {strconv.FormatInt(i.Start, 10)}}
	params.Set(i.About().Parameter())
	return o.link("incident", params)
}

// linkToEvidence returns the URL of the current evidence about a subject.
func (o *Observation) linkToEvidence(id subject.ID) string {
	params := url.Values{}
	params.Set(id.Parameter())
	return o.link("evidence", params)
}

// timeOf converts Unix milliseconds to a time. 0 means unknown in both forms.
func timeOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}
