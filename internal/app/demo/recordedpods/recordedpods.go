// Package recordedpods serves recorded pods and their logs as a Kubernetes API server does, for the demo and for tests.
package recordedpods

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
)

// Server returns an API server that serves the lists and logs of a snapshot.
func Server(s *recording.Snapshot) http.Handler {
	mux := http.NewServeMux()
	for _, group := range []string{"/api/v1", "/apis/{group}/{version}"} {
		for _, scope := range []string{"", "/namespaces/{namespace}"} {
			mux.HandleFunc("GET "+group+scope+"/{resource}", func(w http.ResponseWriter, r *http.Request) { serveList(w, r, s) })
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

func serveList(w http.ResponseWriter, r *http.Request, s *recording.Snapshot) {
	if s.Lists[r.PathValue("resource")] == nil {
		http.NotFound(w, r)
		return
	}
	byLabels, err := labels.Parse(r.FormValue("labelSelector"))
	byFields, fieldsErr := fields.ParseSelector(r.FormValue("fieldSelector"))
	var list struct {
		Items []json.RawMessage `json:"items"`
	}
	if err != nil || fieldsErr != nil || json.Unmarshal(s.Lists[r.PathValue("resource")], &list) != nil {
		http.Error(w, `{"message":"invalid selector or resource"}`, http.StatusBadRequest)
		return
	}
	list.Items = slices.DeleteFunc(list.Items, func(item json.RawMessage) bool {
		var o struct {
			Metadata struct {
				Name, Namespace string
				Labels          labels.Set
			}
			Status struct{ PodIP string }
			Reason string
		}
		_ = json.Unmarshal(item, &o) // the list was valid
		isInScope := r.PathValue("namespace") == "" || r.PathValue("namespace") == o.Metadata.Namespace
		return !isInScope || !byLabels.Matches(o.Metadata.Labels) ||
			!byFields.Matches(fields.Set{"metadata.name": o.Metadata.Name, "status.podIP": o.Status.PodIP, "reason": o.Reason})
	})
	_ = json.NewEncoder(w).Encode(list) // the client is gone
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
