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

// anyText matches the labels whose values are free-form rather than enumerated.
var anyText = regexp.MustCompile(`^(group|topic|partition|id|address|consumergroup|kafka_cluster|cluster_id|metadata_version|node_id|version|goversion)$`)

// TestSurfaceMetrics checks the compatibility of the metrics, their labels and the label values.
func TestSurfaceMetrics(t *testing.T) {
	all := make(surface.Promises)
	for name, family := range allFamilies(t, "prod-1") {
		if strings.HasPrefix(name, "kraftside_") || strings.HasPrefix(name, "kafka_") {
			all.Add(name, strings.ToLower(family.GetType().String()))
			for _, metric := range family.Metric {
				addLabels(all, name, metric)
			}
		}
	}
	surface.Check(t, "metrics", all)
}

// addLabels records a metric's whole label set as a single compatibility promise. Adding a label breaks queries that
// join the metric with others, and adds series to queries that use "sum without". Info metrics are exempt, because
// queries join them only to obtain their labels.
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

// TestSurfaceTraces checks the compatibility of the spans, events and log records and their attributes, using the
// TestTraces scenarios and random rebalances.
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
			return d.Expected // TestTraces checks the output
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

func addItem(all surface.Promises, i Item, fromScenario bool) {
	spans := testConverter.spans(i)
	for _, s := range spans {
		addAttributes(all, "span "+s.name, s.attributes, fromScenario)
		for _, e := range s.events {
			addAttributes(all, "span "+s.name+" event "+e.Name, e.Attributes, fromScenario)
		}
		for _, l := range s.links {
			addAttributes(all, "span "+s.name+" link", l.Attributes, fromScenario)
		}
	}
	record := newRecorder(resource.Empty()).record(i, spans[0])
	var attributes []attribute.KeyValue
	record.WalkAttributes(func(a attribute.KeyValue) bool {
		attributes = append(attributes, a)
		return true
	})
	addAttributes(all, "log record "+record.EventName(), attributes, fromScenario)
	all.Add("log record "+record.EventName(), record.SeverityText())
}

// fromList matches the attributes whose values are enumerated.
var fromList = regexp.MustCompile(`\.(kind|type|state|confidence|verdict|log|system)$`)

func addAttributes(all surface.Promises, of string, attributes []attribute.KeyValue, fromScenario bool) {
	all.Add(of)
	for _, a := range attributes {
		name := of + " " + string(a.Key)
		all.Add(name, strings.ToLower(a.Value.Type().String()))
		if fromScenario && fromList.MatchString(string(a.Key)) {
			all.Add(name, fmt.Sprintf("seen as %q", a.Value.String()))
		}
	}
}
