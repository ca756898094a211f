package kubernetes

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/labels"
)

// object is a Kubernetes API object, or a nested part of an object.
type object = map[string]any

// apiServer is an in-memory fake Kubernetes API server that supports list, get, access reviews, dry runs and image
// patches.
type apiServer struct {
	t  *testing.T
	mu sync.Mutex
	// objects is keyed by API path.
	objects map[string]object
	// denied holds the forbidden operations, such as "get nodes".
	denied []string
	// absent is the path of a resource type that the server does not serve.
	absent string
	// sidecar is injected into pods with the preflight label, unless it is nil.
	sidecar object
	// staleRuns is the number of dry runs that still get the image of the previous policy.
	staleRuns int
	// staleUntil is the time until which all dry runs get that image.
	staleUntil time.Time
	// refusals holds the rejection messages for new pods with and without a sidecar. An empty message accepts the pod.
	refusal, refusalOfAll string
	// smallTaken accepts pods with minimal requests despite the refusals.
	smallTaken bool
	// patched is called, if not nil, after a pod's image is patched. It may modify the pod.
	patched func(pod object, image string)
	patches []string
	// lists counts the list requests for each path.
	lists map[string]int
	// logs holds the sidecar container's log, by pod. Reading any other log is forbidden.
	logs map[string]string
	// pulls holds the status that a pull pod will get, by node.
	pulls map[string]object
}

// connect starts the server and returns a Cluster for its kafka namespace.
func (s *apiServer) connect() *Cluster {
	server := httptest.NewServer(s)
	s.t.Cleanup(server.Close)
	file := filepath.Join(s.t.TempDir(), "kubeconfig")
	require.NoError(s.t, os.WriteFile(file,
		[]byte(`{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: c, cluster: {server: "`+server.URL+
			`"}}], users: [{name: u}], contexts: [{name: c, context: {cluster: c, user: u, namespace: kafka}}]}`), 0o600))
	c, err := Connect(Access{Kubeconfig: file})
	require.NoError(s.t, err)
	c.poll, c.settle, c.untestedStart = 5*time.Millisecond, 10*time.Millisecond, 20*time.Millisecond
	return c
}

// add stores objects given as YAML documents.
func (s *apiServer) add(documents string) {
	for document := range strings.SplitSeq(documents, "\n---\n") {
		o := parse(s.t, document)
		kind := strings.ToLower(o["kind"].(string))
		plural := map[string]string{"mutatingadmissionpolicy": "mutatingadmissionpolicies",
			"mutatingpolicy": "mutatingpolicies", "storageclass": "storageclasses"}[kind]
		if plural == "" {
			plural = kind + "s"
		}
		m := o["metadata"].(object)
		if space, is := m["namespace"].(string); is {
			plural = "namespaces/" + space + "/" + plural
		}
		version := o["apiVersion"].(string)
		root := map[bool]string{true: "/apis/", false: "/api/"}[strings.Contains(version, "/")]
		s.objects[root+version+"/"+plural+"/"+m["name"].(string)] = o
	}
}

// parse decodes YAML into the types that encoding/json would produce.
func parse(t *testing.T, document string) (o object) {
	var raw any
	require.NoError(t, yaml.Unmarshal([]byte(document), &raw), document)
	b, err := json.Marshal(raw)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(b, &o))
	return o
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if path.Base(r.URL.Path) == "log" {
		log, allowed := s.logs[path.Base(path.Dir(r.URL.Path))]
		if !allowed {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = io.WriteString(w, log) // the client is in this process
		return
	}
	body, _ := io.ReadAll(r.Body) // the client is in this process
	var sent object
	if len(body) > 0 {
		require.NoError(s.t, json.Unmarshal(body, &sent))
	}
	answer, status := s.answer(r, sent)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(answer) // the client is in this process
}

func (s *apiServer) answer(r *http.Request, sent object) (object, int) {
	_, isObject := s.objects[r.URL.Path]
	resource := path.Base(r.URL.Path)
	verb := map[string]string{"GET": "list", "POST": "create", "PATCH": "patch"}[r.Method]
	if parent := path.Base(path.Dir(r.URL.Path)); isObject || r.Method != "POST" && !strings.HasSuffix(resource, "s") ||
		strings.HasPrefix(parent, "secrets") {
		resource = parent
		if r.Method == "GET" {
			verb = "get"
		}
	}
	switch {
	case slices.Contains(s.denied, verb+" "+resource):
		return refusal(http.StatusForbidden, "Forbidden", `cannot `+verb+` resource "`+resource+`"`)
	case r.URL.Path == s.absent:
		return refusal(http.StatusNotFound, "NotFound", "the server could not find the requested resource")
	case resource == "selfsubjectaccessreviews":
		attributes := sent["spec"].(object)["resourceAttributes"].(object)
		sent["status"] = object{"allowed": !slices.Contains(s.denied,
			attributes["verb"].(string)+" "+attributes["resource"].(string))}
		return sent, http.StatusCreated
	case verb == "create" && r.URL.Query().Get("dryRun") == "":
		return s.startPull(r.URL.Path, sent), http.StatusCreated
	case verb == "create" && sent["metadata"].(object)["generateName"] != nil: // the dry run of a pull pod
		return sent, http.StatusCreated
	case r.Method == http.MethodDelete:
		delete(s.objects, r.URL.Path)
		return object{"kind": "Status", "apiVersion": "v1", "status": "Success"}, http.StatusOK
	case verb == "create":
		require.Equal(s.t, "All", r.URL.Query().Get("dryRun"), "a pod was created")
		return s.admit(sent)
	case verb == "list":
		s.lists[r.URL.Path]++
		return s.list(r.URL.Path, r.URL.Query().Get("labelSelector"), r.URL.Query().Get("fieldSelector")), http.StatusOK
	case !isObject:
		return refusal(http.StatusNotFound, "NotFound", resource+" "+path.Base(r.URL.Path)+" not found")
	case verb == "patch":
		return s.patch(r.URL.Path, sent, r.URL.Query().Get("dryRun") != "")
	case resource == "secrets":
		require.Contains(s.t, r.Header.Get("Accept"), "as=PartialObjectMetadata",
			"the contents of a Secret were requested")
		return object{"apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata",
			"metadata": s.objects[r.URL.Path]["metadata"]}, http.StatusOK
	}
	return s.objects[r.URL.Path], http.StatusOK
}

func refusal(status int, reason, message string) (object, int) {
	return object{"apiVersion": "v1", "kind": "Status", "status": "Failure", "reason": reason, "message": message,
		"code": status}, status
}

// startPull handles the creation of an image pull pod, which is the only kind of new pod that the fake server stores.
// It sets the pod's final status immediately.
func (s *apiServer) startPull(under string, pod object) object {
	meta, spec := pod["metadata"].(object), pod["spec"].(object)
	require.Equal(s.t, "kraftside-pull-", meta["generateName"])
	require.Equal(s.t, object{"app.kubernetes.io/name": "kraftside-pull"}, meta["labels"], "the pull pod must not have broker labels")
	node := spec["nodeName"].(string)
	meta["name"], meta["namespace"], meta["uid"] = "kraftside-pull-"+node, "kafka", "pull"
	pod["status"] = s.pulls[node]
	s.objects[under+"/kraftside-pull-"+node] = pod
	return pod
}

// list returns the objects under an API path prefix. For "/api/v1/pods", it returns the pods from all namespaces that
// run on the node selected by fields.
func (s *apiServer) list(prefix, selector, fields string) object {
	chosen, err := labels.Parse(selector)
	require.NoError(s.t, err)
	node, ofNode := strings.CutPrefix(strings.Split(fields, ",")[0], "spec.nodeName=")
	items := []any{}
	for _, name := range slices.Sorted(maps.Keys(s.objects)) {
		if path.Dir(name) != prefix &&
			(!ofNode || path.Base(path.Dir(name)) != "pods" || s.objects[name]["spec"].(object)["nodeName"] != node) {
			continue
		}
		set := labels.Set{}
		all, _ := s.objects[name]["metadata"].(object)["labels"].(object)
		for key, value := range all {
			set[key] = value.(string)
		}
		if chosen.Matches(set) {
			items = append(items, s.objects[name])
		}
	}
	return object{"apiVersion": "v1", "kind": "List", "metadata": object{}, "items": items}
}

// admit runs admission for a new pod.
func (s *apiServer) admit(pod object) (object, int) {
	meta, spec := pod["metadata"].(object), pod["spec"].(object)
	for _, field := range []string{"uid", "resourceVersion", "ownerReferences"} {
		require.NotContains(s.t, meta, field)
	}
	require.NotContains(s.t, spec, "nodeName")
	require.NotContains(s.t, pod, "status")
	annotations, _ := meta["annotations"].(object)
	all, _ := spec["initContainers"].([]any)
	there := slices.ContainsFunc(all, func(c any) bool { return c.(object)["name"] == containerName })
	labels, _ := meta["labels"].(object)
	if s.sidecar != nil && !there && labels[preflightLabel] == "true" && annotations[optOut] != "false" {
		name := meta["name"].(string)
		raw, _ := json.Marshal(s.sidecar) // it was JSON
		var sidecar object
		require.NoError(s.t,
			json.Unmarshal([]byte(strings.ReplaceAll(string(raw), "ORDINAL", name[len(name)-1:])), &sidecar))
		if s.staleRuns > 0 || time.Now().Before(s.staleUntil) {
			sidecar["image"], s.staleRuns = "kraftside/kraftside:previous", s.staleRuns-1
		}
		spec["initContainers"] = append(all, sidecar)
		volumes, _ := spec["volumes"].([]any)
		own, _ := sidecar["volumes"].([]any) // the test supplies them with the container
		volumes = append(volumes, own...)
		delete(sidecar, "volumes")
		spec["volumes"] = append(volumes,
			object{"name": "kraftside-config", "configMap": object{"name": "ks-kraftside", "optional": true}})
		there = true
	}
	raw, _ := json.Marshal(spec["containers"]) // it was JSON
	small := s.smallTaken && strings.Contains(string(raw), `"1Mi"`)
	if message := s.refusalOfAll; message != "" && !small {
		return refusal(http.StatusForbidden, "Forbidden", message)
	}
	if s.refusal != "" && there {
		return refusal(http.StatusForbidden, "Forbidden", s.refusal)
	}
	pod["status"] = object{"phase": "Pending", "qosClass": "Burstable"}
	return pod, http.StatusCreated
}

func (s *apiServer) patch(name string, sent object, dry bool) (object, int) {
	containers := sent["spec"].(object)["initContainers"].([]any)
	require.Len(s.t, containers, 1)
	require.Len(s.t, sent["spec"], 1)
	change := containers[0].(object)
	require.Len(s.t, change, 2)
	require.Equal(s.t, containerName, change["name"])
	raw, _ := json.Marshal(s.objects[name]) // it was JSON
	var pod object
	require.NoError(s.t, json.Unmarshal(raw, &pod))
	if sent["metadata"].(object)["uid"] != pod["metadata"].(object)["uid"] {
		return refusal(http.StatusConflict, "Conflict", "Precondition failed: UID")
	}
	image := change["image"].(string)
	for _, c := range pod["spec"].(object)["initContainers"].([]any) {
		if c := c.(object); c["name"] == containerName {
			c["image"] = image
		}
	}
	if dry {
		return pod, http.StatusOK
	}
	s.patches = append(s.patches, path.Base(name)+" "+image)
	s.objects[name] = pod
	answer := maps.Clone(pod)
	if s.patched != nil {
		s.patched(pod, image)
	}
	return answer, http.StatusOK
}
