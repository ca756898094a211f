package web

import (
	"net/http"
	"net/url"
	"strconv"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// diagnosis serves /v1/diagnosis: what is wrong with a broker, a topic or, by default, the cluster.
func (s *Server) diagnosis(w http.ResponseWriter, r *http.Request) error {
	q, err := query(r)
	if err != nil {
		return err
	}
	id, isSelected, err := parseSubject(q)
	if err != nil {
		return err
	}
	if !isSelected {
		id = subject.OfCluster()
	}
	if id.IsGroup() {
		return fail(http.StatusBadRequest, codeBadRequest, "group: use /v1/explanation for a group")
	}
	zone, err := parseZone(q)
	if err != nil {
		return err
	}
	at, err := parseTime(q, "signalsAt", 0)
	if err != nil {
		return err
	}
	v, now := viewOf(r), s.o.Now()
	report, err := s.checkSubject(v, s.checker(v), id)
	if err != nil {
		return err
	}
	incidents, err := s.findIncidents(r, subjectQuery(id))
	if err != nil {
		return err
	}
	// The findings need only this sidecar's metadata. Every peer keeps the same incidents, so a missing one hides none of them.
	incidents.Missing, incidents.Loading, incidents.NotCurrent = []api.Missing{}, nil, subjectNotCurrent(v, id, now)
	d := convert.SubjectDiagnosis(humanize.Clock{Now: now, Zone: zone}, id, report, incidents)
	if id.Kind == subject.Broker {
		d.Hosts = convert.AdvertisedHosts(v.Image, id.NodeID())
	}
	if at == 0 {
		d.Signals = v.Readings.Signals(id, now.UnixMilli()).ToAPI()
	} else {
		v.Readings.WithSignals(func(b *signals.Board) { d.Signals = b.At(id, at).ToAPI() })
	}
	switch wantsDetail := q.Get("detail") == "true"; {
	case wantsDetail && id.Kind == subject.Broker:
		d.DiskHistory = convert.DiskHistory(v.Readings.DiskHistory(id.NodeID()))
		d.AffectedPartitions = convert.AffectedPartitions(v.Image, id.NodeID())
		v.Readings.WithSignals(func(b *signals.Board) { b.AddOthersHistory(id.NodeID(), d.Signals) })
	case wantsDetail && id.Kind == subject.Topic:
		d.LostOffsets = convert.LostOffsets(v.Readings.Snapshot(now.UnixMilli()), id.Name, now.UnixMilli())
		d.TrafficHistory = convert.TrafficHistory(v.Traffic.HistoryOf(id.Name, now.UnixMilli()), now.UnixMilli())
	}
	if t, isTopic := v.Image.Topics().ByName(id.Name); isTopic && id.Kind == subject.Topic {
		d.Traffic = s.trafficOf(r, v, []image.Topic{t}, d.Diagnosis.Problem() == nil)[0] // a sample must not delay the report of an outage
	}
	if d.Diagnosis.Problem() == nil {
		if err := s.addGroupProblems(r, id, d); err != nil {
			return err
		}
	}
	describe.SetAnswer(d, humanize.Clock{Now: now, Zone: zone})
	writeJSON(w, http.StatusOK, d)
	return nil
}

// checkSubject diagnoses a broker, a topic or the cluster. It fails unless the subject is known to exist.
func (s *Server) checkSubject(v *pipeline.View, checker *diagnose.Checker, id subject.ID) (report diagnose.Report, _ error) {
	if err := s.requireMetadata(v); err != nil {
		return report, err
	}
	report, exists := checker.CheckSubject(id)
	switch notCurrent := subjectNotCurrent(v, id, s.o.Now()); {
	case exists:
		return report, nil
	case len(notCurrent) > 0:
		return report, notCurrentError(notCurrent, "%s %.300q is not known", id.Kind, id.Name)
	case id.Kind == subject.Topic && v.TopicMayBeHidden(id.Name):
		return report, fail(http.StatusNotFound, codeNotFound, "topic %.300q does not exist, or ACLs hide it", id.Name)
	case id.Kind == subject.Topic:
		return report, fail(http.StatusNotFound, codeNotFound, "topic %.300q does not exist", id.Name)
	case isController(v.Image, id.NodeID()):
		return report, fail(http.StatusNotFound, codeNotFound, "node %s is a controller, and no problem is known with the quorum", id.Name)
	}
	return report, fail(http.StatusNotFound, codeNotFound, "%s is not registered", id)
}

func isController(m *image.MetadataImage, id kafka.NodeID) bool {
	_, exists := m.Cluster().Controller(id)
	return exists
}

// parseSubject returns the subject that the parameter group, broker, topic or cluster selects, if there is one.
func parseSubject(q url.Values) (id subject.ID, isSelected bool, err error) {
	var all []subject.ID
	if q.Has("group") {
		all = append(all, subject.OfGroup(q.Get("group")))
	}
	if q.Has("topic") {
		all = append(all, subject.OfTopic(q.Get("topic")))
	}
	if q.Get("cluster") == "true" {
		all = append(all, subject.OfCluster())
	}
	if q.Has("broker") {
		broker, err := strconv.ParseUint(q.Get("broker"), 10, 31)
		if err != nil {
			return id, false, fail(http.StatusBadRequest, codeBadRequest, "broker: %.40q is not a broker ID", q.Get("broker"))
		}
		all = append(all, subject.OfBroker(kafka.NodeID(broker)))
	}
	switch len(all) {
	case 0:
		return id, false, nil
	case 1:
		return all[0], true, nil
	}
	return id, false, fail(http.StatusBadRequest, codeBadRequest, "specify only one of group, broker, topic and cluster")
}

// subjectQuery is the inverse of parseSubject.
func subjectQuery(id subject.ID) url.Values {
	name, value := id.Parameter()
	return url.Values{name: {value}}
}
