// Package workload follows a consumer group's members to their pods, and finds in Kubernetes why they stop. It only reads, and
// runs only on the user's machine. docs/pods.md describes the links and the causes.
//
// Times are Unix milliseconds, and 0 is unknown. Text from Kubernetes is escaped where it enters a sentence.
//
// The command passes the affected pods' logs to package applog, and sends the pods to the instance as typed facts (podfacts). A
// finding refers to pods by number and to its next step by kind, and the command adds the names and the kubectl command. For a
// past incident, group.DiagnoseWithPods puts the earlier verdicts through the same order, place and harm check.
package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

const (
	second = 1000
	minute = 60 * second
)

// Cluster is a Kubernetes cluster as one user sees it.
type Cluster struct {
	// Client sends the requests for URL, with the user's credentials.
	Client *http.Client
	URL    string
	// Kubeconfig and Context are for the printed commands, and may be empty.
	Kubeconfig, Context string
	// Namespaces limits the search. Without it, the search covers all namespaces or, if that is forbidden, DefaultNamespace.
	Namespaces       []string
	DefaultNamespace string
}

// maxResponse limits the size of a list, in bytes.
const maxResponse = 128 << 20

// statusError is a response that refuses a request.
type statusError struct {
	code    int
	message string
	// retryAfter is how long to wait before another attempt, or 0 if that would not help.
	retryAfter time.Duration
}

func (e *statusError) Error() string { return e.message }

func hasStatus(err error, code int) bool {
	status, is := errors.AsType[*statusError](err)
	return is && status.code == code
}

// maxAttempts limits the requests for one object or list. firstPause precedes a retry unless the server asks for another pause.
const maxAttempts, firstPause = 4, 250 * time.Millisecond

// open sends the only kind of request that this package knows. It retries while the API server is overloaded, as client-go does,
// because API Priority and Fairness rejects requests during the very incidents that make people ask.
func (c *Cluster) open(ctx context.Context, path string, query url.Values) (io.ReadCloser, error) {
	for attempt := 1; ; attempt++ {
		body, err := c.openOnce(ctx, path, query)
		status, isRefused := errors.AsType[*statusError](err)
		if !isRefused || status.retryAfter == 0 || attempt == maxAttempts {
			return body, err
		}
		pause := max(status.retryAfter, time.Duration(attempt)*firstPause)
		if deadline, exists := ctx.Deadline(); exists && time.Until(deadline) < pause {
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(pause):
		}
	}
}

func (c *Cluster) openOnce(ctx context.Context, path string, query url.Values) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(c.URL, "/")+path+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	response, err := c.Client.Do(request)
	if failed, is := errors.AsType[*url.Error](err); is {
		return nil, failed.Err
	} else if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer response.Body.Close()
	status := struct{ Message string }{response.Status}
	_ = json.NewDecoder(io.LimitReader(response.Body, 4096)).Decode(&status) // a proxy's response may not be JSON
	return nil, &statusError{response.StatusCode, status.Message, retryAfter(response)}
}

func retryAfter(response *http.Response) time.Duration {
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16); err == nil {
		return max(firstPause, time.Duration(seconds)*time.Second)
	}
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return firstPause
	}
	return 0
}

// describeUnread returns a sentence about something that could not be read, such as "The events".
func describeUnread(what string, err error) string {
	switch {
	case hasStatus(err, http.StatusForbidden): // the message only repeats the request
		return what + " could not be read: permission denied."
	case errors.Is(err, context.DeadlineExceeded):
		return what + " could not be read in time."
	}
	return what + " could not be read: " + quoteSentence(err.Error())
}

// apiGroups holds the path of each kind that is not in the core group.
var apiGroups = map[string]string{
	deployment: "apps/v1", statefulSet: "apps/v1", daemonSet: "apps/v1", replicaSet: "apps/v1", "ControllerRevision": "apps/v1",
	cronJob: "batch/v1", job: "batch/v1", autoscaler: "autoscaling/v2",
	argoRollout: "argoproj.io/v1alpha1", scaledObject: "keda.sh/v1alpha1",
}

func pathOf(kind, namespace string) string {
	path := "/api/v1"
	if group := apiGroups[kind]; group != "" {
		path = "/apis/" + group
	}
	if namespace != "" {
		path += "/namespaces/" + humanize.PathSegment(namespace)
	}
	return path + "/" + strings.ToLower(kind) + "s"
}

// list returns the objects of a kind that match the selectors. The API server takes them from its cache, which spares etcd.
func list[T any](ctx context.Context, c *Cluster, kind, namespace, labels, fields string) ([]*T, error) {
	return listWith[T](ctx, c, kind, namespace, url.Values{"resourceVersion": {"0"}, "labelSelector": {labels}, "fieldSelector": {fields}})
}

// listWith gives each list its own time limit, so that one slow list leaves time for the others.
func listWith[T any](ctx context.Context, c *Cluster, kind, namespace string, query url.Values) ([]*T, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	body, err := c.open(ctx, pathOf(kind, namespace), query)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	var all struct{ Items []*T }
	limited := &io.LimitedReader{R: body, N: maxResponse}
	if err := json.NewDecoder(limited).Decode(&all); limited.N == 0 {
		return nil, fmt.Errorf("the list of %ss exceeds %s", strings.ToLower(kind), humanize.Size(maxResponse))
	} else if err != nil {
		return nil, fmt.Errorf("read the list of %ss: %w", strings.ToLower(kind), err)
	}
	items := all.Items[:0]
	for _, item := range all.Items {
		if item != nil {
			items = append(items, item)
		}
	}
	return items, nil
}

// objects is like list, and sets the kind, which the items of a list lack. A kind that is not installed has no objects.
func (c *Cluster) objects(ctx context.Context, kind, namespace, labels, fields string) ([]*object, error) {
	all, err := list[object](ctx, c, kind, namespace, labels, fields)
	if isCustom(apiGroups[kind]) && hasStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	for _, o := range all {
		o.kind, o.apiVersion = kind, apiGroups[kind]
	}
	return all, err
}

// object returns nil if the object does not exist.
func (c *Cluster) object(ctx context.Context, kind, namespace, name string) (*object, error) {
	all, err := c.objects(ctx, kind, namespace, "", "metadata.name="+name)
	if len(all) == 0 {
		return nil, err
	}
	return all[0], nil
}

// mayServe reports whether a custom kind's API may be installed. Unlike a list, this needs no permission beyond authentication.
func (c *Cluster) mayServe(ctx context.Context, kind string) bool {
	body, err := c.open(ctx, "/apis/"+apiGroups[kind], nil)
	if err == nil {
		body.Close()
	}
	return !hasStatus(err, http.StatusNotFound)
}

// maxRequests limits the concurrent requests.
const maxRequests = 8

// concurrently runs the tasks, and returns the first error in their order.
func concurrently(tasks ...func() error) error {
	var running sync.WaitGroup
	errs, slots := make([]error, len(tasks)), make(chan struct{}, maxRequests)
	for i, task := range tasks {
		slots <- struct{}{}
		running.Go(func() {
			errs[i] = task()
			<-slots
		})
	}
	running.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// kubectl returns a command line for a namespace of the cluster.
func (c *Cluster) kubectl(namespace string, args ...string) string {
	return c.commandLine([]string{"kubectl"}, namespace, args...)
}

// commandLine puts the flags after program, because kubectl accepts none before the name of a plugin.
func (c *Cluster) commandLine(program []string, namespace string, args ...string) string {
	words := slices.Clone(program)
	if c.Kubeconfig != "" {
		words = append(words, "--kubeconfig", c.Kubeconfig)
	}
	if c.Context != "" {
		words = append(words, "--context", c.Context)
	}
	words = append(append(words, "-n", namespace), args...)
	for i := range words {
		parts := strings.SplitN(words[i], "=", 2) // a flag's equals sign needs no quotes
		for n := range parts {
			parts[n] = humanize.ShellWord(parts[n])
		}
		words[i] = strings.Join(parts, "=")
	}
	return strings.Join(words, " ")
}
