package telemetry

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	dto "github.com/prometheus/client_model/go"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/surface"
	"github.com/kraftside/kraftside/web/webtest"
)

// anyText matches the labels whose values are not from a list of ours.
var anyText = regexp.MustCompile(`^(group|topic|kafka_cluster|cluster_id|metadata_version|node_id|version|goversion)$`)

// TestSurfaceMetrics lists metrics with their labels, and what these can be.
func TestSurfaceMetrics(t *testing.T) {
	all := make(surface.Promises)
	for name, family := range allFamilies(t, "prod-1") {
		if strings.HasPrefix(name, "kraftside_") {
			all.Add(name, strings.ToLower(family.GetType().String()))
			for _, metric := range family.Metric {
				addLabels(all, name, metric)
			}
		}
	}
	surface.Check(t, "metrics", all)
}

// addLabels adds the labels as one promise: with another one, a query that joins the
// metric with others finds nothing any more, and one that sums without a label gives
// more. That does not go for a metric called info, which is joined for its labels.
func addLabels(all surface.Promises, name string, metric *dto.Metric) {
	var labels []string
	for _, l := range metric.Label {
		labels = append(labels, l.GetName())
		if !anyText.MatchString(l.GetName()) {
			all.Add(name, fmt.Sprintf("%s=%q", l.GetName(), l.GetValue()))
		}
		if strings.HasSuffix(name, "_info") {
			all.Add(name, "label "+l.GetName())
		}
	}
	if !strings.HasSuffix(name, "_info") {
		all.Add(name, "labels "+strings.Join(labels, ", "))
	}
	for _, b := range metric.GetHistogram().GetBucket() {
		all.Add(name, fmt.Sprint("bucket ", b.GetUpperBound()))
	}
}

// TestSurfaceTraces lists spans, events and the log record with their attributes: those
// of the stories that TestTraces tells, and of rebalances of any kind.
func TestSurfaceTraces(t *testing.T) {
	all := make(surface.Promises)
	datadriven.Walk(t, filepath.Join("testdata", "traces"), func(t *testing.T, path string) {
		c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "trace" || d.Cmd == "log" || d.Cmd == "recovery" {
				addItem(all, itemOf(t, c, d), true)
			} else {
				command(t, c, d)
			}
			return d.Expected // TestTraces compares that
		})
	})
	r := rand.New(rand.NewPCG(4, 5))
	for range 60 {
		one := anyRebalance(r)
		addItem(all, Item{Rebalance: one}, false)
		addItem(all, Item{Rebalance: one, Incomplete: true}, false)
	}
	surface.Check(t, "traces", all)
}

func addItem(all surface.Promises, i Item, told bool) {
	spans := testConverter.spans(i)
	for _, s := range spans {
		addAttributes(all, "span "+s.name, s.attributes, told)
		for _, e := range s.events {
			addAttributes(all, "span "+s.name+" event "+e.Name, e.Attributes, told)
		}
		for _, l := range s.links {
			addAttributes(all, "span "+s.name+" link", l.Attributes, told)
		}
	}
	record := newRecorder(resource.Empty()).record(i, spans[0])
	var attributes []attribute.KeyValue
	record.WalkAttributes(func(a attribute.KeyValue) bool {
		attributes = append(attributes, a)
		return true
	})
	addAttributes(all, "log record "+record.EventName(), attributes, told)
	all.Add("log record "+record.EventName(), record.SeverityText())
}

// fromList matches the attributes whose values are from a list of ours.
var fromList = regexp.MustCompile(`\.(kind|type|state|confidence|verdict|log|system)$`)

func addAttributes(all surface.Promises, of string, attributes []attribute.KeyValue, told bool) {
	all.Add(of)
	for _, a := range attributes {
		name := of + " " + string(a.Key)
		all.Add(name, strings.ToLower(a.Value.Type().String()))
		if told && fromList.MatchString(string(a.Key)) {
			all.Add(name, fmt.Sprintf("seen as %q", a.Value.String()))
		}
	}
}
