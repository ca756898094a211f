package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// maxPlanBytes is the maximum size of a /v1/whatif request body, which is enough to reassign about 50,000 partitions.
const maxPlanBytes = 4 << 20

// whatifDetails holds the fields of one sidecar's /v1/whatif response that are not about a single group.
type whatifDetails struct {
	api.Harm
	Examined      []api.Examined
	DeletedTopics []api.DeletedTopic
	// These belong to the first page.
	Checks          []api.SafetyCheck
	Copying         *api.Copying
	EmptyPartitions map[string]int
	PlanBacklogs    *api.PlanBacklogs
}

// simulation is a plan together with its effect on the partitions, which scans all of them several times.
type simulation struct {
	inputs planInputs
	plan   *whatif.Plan
	harm   api.Harm
}

// planInputs identifies what a plan is computed from. It names the parts of the image, because each NoOpRecord replaces the whole.
type planInputs struct {
	request       string
	features      *image.FeaturesImage
	cluster       *image.ClusterImage
	topics        *image.TopicsImage
	configs       *image.ConfigurationsImage
	brokerConfigs *brokerconfig.Told
}

// whatif handles /v1/whatif, which takes a list of changes and returns the groups that they affect. The request is also
// sent to the peers, each of which responds for the groups that it serves.
func (s *Server) whatif(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	p, err := parsePage(q)
	if err != nil {
		return err
	}
	body, err := readBody(w, r, "plan")
	if err != nil {
		return err
	}
	out, err := s.predict(r, q, p, body)
	if err == nil {
		writeJSON(w, http.StatusOK, out)
	}
	return err
}

// predict returns one page of the prediction for an encoded list of changes. q holds the parameters from which p was parsed.
func (s *Server) predict(r *http.Request, q url.Values, p page, body []byte) (*api.Whatif[json.RawMessage], error) {
	v := viewOf(r)
	if err := s.requireMetadata(v); err != nil {
		return nil, err
	}
	changes, err := decodeChanges(body)
	if err != nil {
		return nil, err
	}
	m := v.Image
	simulated, inputs := s.simulations.take(), planInputs{string(body), m.Features(), m.Cluster(), m.Topics(), m.Configs(), v.BrokerConfigs}
	isCarried := p.hasAfter && simulated.inputs == inputs
	if !isCarried {
		simulated = simulation{inputs: inputs}
		if simulated.plan, err = s.newPlan(v, changes); err != nil {
			return nil, err
		}
	}
	plan := simulated.plan
	asked := s.peers.forward(r, v, peerRequest{path: "/v1/whatif", query: q, body: body, bytes: p.bytes})
	own, err := ownGroups(v, p, func(g *pipeline.Group) (any, api.ReadAt) {
		prediction, concerned := plan.Predict(whatif.Group{Group: g.Group, Partition: g.Partition, Answer: g.Answer})
		if !concerned {
			return nil, api.ReadAt{}
		}
		one := convert.Prediction(v, g, prediction)
		return one, one.ReadAt
	})
	if err != nil {
		return nil, err
	}
	own.Completeness = convert.Completeness(v, s.o.Now())
	own.Missing = append(own.Missing, s.hiddenByACLs(v, "the plan affects")...)
	if !isCarried {
		simulated.harm = convert.Harm(v, plan)
	}
	parts := []*groupList{own}
	details := map[kafka.NodeID]*whatifDetails{v.NodeID: {
		Harm: simulated.harm, Examined: convert.Examined(v), DeletedTopics: s.topicUsers(v).Deleting(changes),
	}}
	if !p.hasAfter {
		s.measurePlan(r, v, plan, changes, details[v.NodeID])
	}
	roles := asked.parsed(own.OffsetsPartitions, func(a answer) ([]int32, error) {
		part, err := parseGroups(a, p)
		theirs := new(whatifDetails)
		if err == nil {
			err = json.Unmarshal(a.body, theirs)
		}
		if err != nil {
			return nil, err
		}
		parts, details[a.peer.broker] = append(parts, part), theirs
		return part.OffsetsPartitions, nil
	})
	page, harm := roles.page(parts, p), details[roles.Cluster.Broker].Harm
	examined, deleted := []api.Examined{}, convert.DeletedTopics(changes)
	for broker, d := range details {
		if !roles.Superseded(broker) {
			deleted = merge.DeletedTopics(deleted, d.DeletedTopics)
		}
		rejected := roles.Rejected(broker)
		examined = merge.Examined(examined, slices.DeleteFunc(d.Examined, func(e api.Examined) bool {
			return slices.Contains(rejected, e.OffsetsPartition)
		}))
	}
	partial := len(page.Missing)+len(page.Loading)+len(page.NotCurrent) > 0
	harm.Outages = slices.Clone(harm.Outages) // the next page may own the original by the time this one is written
	for i := range harm.Outages {
		harm.Outages[i].Summary = safety.OutageSummary(&harm.Outages[i], examined, !partial && !isLocal(r))
	}
	out := api.Whatif[json.RawMessage]{
		Harm: harm, DeletedTopics: deleted, Groups: page.Groups, Examined: examined, Completeness: page.Completeness, Next: page.Next,
	}
	switch own := details[v.NodeID]; {
	case p.hasAfter:
	case isLocal(r):
		out.Checks, out.Copying, out.EmptyPartitions, out.PlanBacklogs = own.Checks, own.Copying, own.EmptyPartitions, own.PlanBacklogs
	default:
		facts := safety.Facts{
			Changes: changes, Harm: harm, Completeness: page.Completeness, Deleted: deleted, Examined: examined,
			MovedCoordinators: safety.MovedCoordinators(plan, changes), Shortenings: plan.Shortenings(),
		}
		mergeBacklogs(&facts, details, roles)
		s.mergeFacts(r, v, &facts, details, roles.Cluster.Broker)
		out.Safety, out.Copying = safety.Decide(&facts), facts.Copying
	}
	if out.Next != "" || isLocal(r) { // a peer's last page need not be the client's
		s.simulations.keep(simulated)
	}
	return &out, nil
}

// hiddenByACLs returns an entry for Completeness.Missing if the cluster may hide topics or groups. which is a relative clause about them.
func (s *Server) hiddenByACLs(v *pipeline.View, which string) []api.Missing {
	var hidden []string
	if v.Metadata.TopicsHidden { // a sidecar that polls only as a fallback has no access level
		hidden = []string{"topics"}
	}
	if s.o.AccessLevel != nil {
		if a := s.o.AccessLevel(); a != nil {
			hidden = a.Hidden
		}
	}
	if len(hidden) == 0 {
		return nil
	}
	return []api.Missing{{
		Broker: kafka.NoNode, Hidden: true,
		Error: "ACLs may hide " + humanize.And(hidden) + " that " + which + "; grant kraftside DESCRIBE on all of them",
	}}
}

// readBody reads a request body of at most maxPlanBytes. The what argument names the body in error messages.
func readBody(w http.ResponseWriter, r *http.Request, what string) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxPlanBytes))
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		return nil, fail(http.StatusRequestEntityTooLarge, codeTooLarge,
			"the %s is larger than %d bytes; split it into several requests", what, large.Limit)
	case err != nil:
		return nil, fail(http.StatusBadRequest, codeBadRequest, "read the %s: %v", what, err)
	}
	return body, nil
}

func decodeChanges(body []byte) ([]whatif.Change, error) {
	var changes []whatif.Change
	in := json.NewDecoder(bytes.NewReader(body))
	in.DisallowUnknownFields()
	if err := in.Decode(&changes); err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "the body is not a list of changes: %s",
			humanize.JSONProblem(err, "a JSON array of objects"))
	}
	if in.More() {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "unexpected data after the list of changes")
	}
	unquoteFiles(changes)
	return changes, nil
}

// newPlan validates changes against the metadata image of v.
func (s *Server) newPlan(v *pipeline.View, changes []whatif.Change) (*whatif.Plan, error) {
	plan, err := whatif.Cluster{Image: v.Image, BrokerConfigs: v.BrokerConfigs, History: v.Changes(math.MaxInt64)}.Plan(changes)
	switch {
	case errors.Is(err, whatif.ErrNotFound):
		if reasons := convert.MetadataNotCurrent(v, s.o.Now()); len(reasons) > 0 {
			return nil, notCurrentError(reasons,
				"the plan names a topic, partition or broker that is not in the last known metadata")
		}
		return nil, fail(http.StatusNotFound, codeNotFound, "%v", err)
	case errors.Is(err, whatif.ErrTooLarge):
		return nil, fail(http.StatusRequestEntityTooLarge, codeTooLarge, "%v", err)
	case err != nil:
		return nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return plan, nil
}

// unquoteFiles treats each plan that is a JSON string as the contents of a plan file, so that clients do not have to
// parse the file themselves.
func unquoteFiles(changes []whatif.Change) {
	for i := range changes {
		var text string
		if json.Unmarshal(changes[i].Plan, &text) == nil && text != "" {
			changes[i].Plan = textfile.Plain(textfile.Decode([]byte(text)))
		}
	}
}
