// Package recordedpods serves recorded pods and their logs as a Kubernetes API server does, for the demo and for tests.
package recordedpods

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
)

// Server returns an API server that serves the lists and logs of a snapshot.
func Server(s *recording.Snapshot) http.Handler {
	lists := make(map[string]func() ([]object, error)) // by resource
	for resource, list := range s.Lists {
		lists[resource] = sync.OnceValues(func() ([]object, error) { return parseList(list) })
	}
	mux := http.NewServeMux()
	for _, group := range []string{"/api/v1", "/apis/{group}/{version}"} {
		for _, scope := range []string{"", "/namespaces/{namespace}"} {
			mux.HandleFunc("GET "+group+scope+"/{resource}", func(w http.ResponseWriter, r *http.Request) {
				if resource := r.PathValue("resource"); s.Lists[resource] != nil {
					serveList(w, r, lists[resource])
				} else {
					http.NotFound(w, r)
				}
			})
		}
	}
	mux.HandleFunc("GET /apis/{group}/{version}", func(w http.ResponseWriter, r *http.Request) {
		if s.Lists[customResources[r.PathValue("group")]] == nil {
			http.NotFound(w, r)
		}
	})
	mux.HandleFunc("GET /api/v1/namespaces/{namespace}/pods/{pod}/log", func(w http.ResponseWriter, r *http.Request) { serveLog(w, r, s) })
	return mux
}

// customResources holds the resource whose list shows that an API group was installed.
var customResources = map[string]string{"argoproj.io": "rollouts", "keda.sh": "scaledobjects"}

// object is an item of a list, with the attributes by which a request can select it.
type object struct {
	raw       json.RawMessage
	namespace string
	labels    labels.Set
	fields    fields.Set
}

func parseList(text []byte) (all []object, err error) {
	var list struct{ Items []json.RawMessage }
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, err
	}
	for _, item := range list.Items {
		var o struct {
			Metadata struct {
				Name, Namespace string
				Labels          labels.Set
			}
			Status struct{ PodIP string }
			Reason string
		}
		_ = json.Unmarshal(item, &o) // the list was valid
		all = append(all, object{
			raw: item, namespace: o.Metadata.Namespace, labels: o.Metadata.Labels,
			fields: fields.Set{"metadata.name": o.Metadata.Name, "status.podIP": o.Status.PodIP, "reason": o.Reason},
		})
	}
	return all, nil
}

func serveList(w http.ResponseWriter, r *http.Request, list func() ([]object, error)) {
	byLabels, labelsErr := labels.Parse(r.FormValue("labelSelector"))
	byFields, fieldsErr := fields.ParseSelector(r.FormValue("fieldSelector"))
	all, err := list()
	if errors.Join(err, labelsErr, fieldsErr) != nil {
		http.Error(w, `{"message":"invalid selector or resource"}`, http.StatusBadRequest)
		return
	}
	namespace, selected := r.PathValue("namespace"), []json.RawMessage{}
	for _, o := range all {
		if isInScope := namespace == "" || namespace == o.namespace; isInScope && byLabels.Matches(o.labels) && byFields.Matches(o.fields) {
			selected = append(selected, o.raw)
		}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"items": selected}) // the client is gone
}

func serveLog(w http.ResponseWriter, r *http.Request, s *recording.Snapshot) {
	text, found := s.Logs[recording.LogKey(r.PathValue("namespace"), r.PathValue("pod"), r.FormValue("container"), r.FormValue("previous") == "true")]
	if !found {
		http.Error(w, `{"message":"the container has no such log"}`, http.StatusBadRequest)
		return
	}
	since, _ := time.Parse(time.RFC3339, r.FormValue("sinceTime")) // it is optional
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool {
		stamp, _, _ := strings.Cut(line, " ")
		at, err := time.Parse(time.RFC3339, stamp)
		return err == nil && at.Before(since)
	})
	if n, err := strconv.Atoi(r.FormValue("tailLines")); err == nil && n >= 0 {
		lines = lines[max(0, len(lines)-n):]
	}
	text = strings.Join(lines, "")
	if n, err := strconv.Atoi(r.FormValue("limitBytes")); err == nil && n >= 0 {
		text = text[:min(len(text), n)]
	}
	w.Header().Set("Content-Type", "text/plain")
	fmt.Fprint(w, text)
}
