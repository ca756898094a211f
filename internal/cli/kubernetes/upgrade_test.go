package kubernetes

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
)

const (
	oldImage = "kraftside/kraftside:0.1.0"
	newImage = "kraftside/kraftside:0.2.0"
)

// runningPod returns a pod whose sidecar is running image, with the status that a kubelet would report.
func runningPod(name, image string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Pod
metadata: {name: %s, namespace: kafka, uid: "uid-%s", labels: {strimzi.io/cluster: prod, strimzi.io/broker-role: "true"}}
spec:
  nodeName: node
  initContainers: [{name: kraftside, image: "%s", restartPolicy: Always}]
  containers: [{name: kafka, image: strimzi/kafka}]
status:
  conditions: [{type: Ready, status: "True"}]
  initContainerStatuses:
    - {name: kraftside, image: "docker.io/%s", imageID: "id-%s", containerID: "c-%s", ready: true, started: true, restartCount: 0, state: {running: {}}}`,
		name, name, image, image, image, name)
}

// kubelet updates a pod's status as a kubelet does after starting an image.
func kubelet(pod object, image string) {
	status := sidecarStatusOf(pod)
	status["image"], status["imageID"] = "docker.io/"+image, "id-"+image
	status["containerID"] = status["containerID"].(string) + "'"
	status["ready"], status["started"], status["state"] = true, true, object{"running": object{}}
	setReady(pod, "True")
}

// failingKubelet updates a pod's status as a kubelet does when it cannot start an image.
func failingKubelet(pod object, reason, message string) {
	status := sidecarStatusOf(pod)
	status["ready"], status["started"] = false, false
	status["state"] = object{"waiting": object{"reason": reason, "message": message}}
	setReady(pod, "False")
}

func sidecarStatusOf(pod object) object {
	return pod["status"].(object)["initContainerStatuses"].([]any)[0].(object)
}

func setReady(pod object, to string) {
	pod["status"].(object)["conditions"] = []any{object{"type": "Ready", "status": to,
		"message": "containers with unready status: [kraftside]"}}
}

// upgraded runs the upgrade on the given pods and returns its output.
func upgraded(t *testing.T, ctx context.Context, s *apiServer, dry bool, documents ...string) (string, error) {
	t.Helper()
	c := s.connect()
	for _, d := range documents {
		s.add(d)
	}
	var text bytes.Buffer
	out := &display.Output{Out: &text, Err: &text, Format: display.TextFormat}
	u, err := c.UpgradeInPlace(ctx, out, Change{
		Brokers: Brokers{Cluster: "prod", Flavour: flavours[0]}, Image: newImage, DryRun: dry,
		Timeout: 300 * time.Millisecond,
	})
	if u != nil {
		require.NoError(t, out.Print(u, u.Text))
	}
	return text.String(), err
}

func newServer(t *testing.T) *apiServer {
	ran := pullStatus(object{"terminated": object{"exitCode": 0}}, "id-"+newImage)
	return &apiServer{t: t, objects: map[string]object{}, lists: map[string]int{},
		pulls: map[string]object{"node": ran, "new": ran, "old": ran}}
}

// pullStatus returns the status of an image pull pod whose container is in the given state.
func pullStatus(state object, imageID string) object {
	return object{"containerStatuses": []any{object{"state": state, "imageID": imageID}}}
}

func (s *apiServer) pod(name string) object { return s.objects["/api/v1/namespaces/kafka/pods/"+name] }

func TestUpgradeInPlace(t *testing.T) {
	s := newServer(t)
	s.patched = kubelet
	got, err := upgraded(t, context.Background(), s, false, runningPod("prod-0", oldImage),
		runningPod("prod-1", newImage), runningPod("prod-2", oldImage))
	require.NoError(t, err)
	require.Equal(t, `prod   3 brokers in namespace kafka   2 upgraded, 1 up to date

  upgraded     prod-0   kraftside/kraftside:0.2.0
  up to date   prod-1   kraftside/kraftside:0.2.0
  upgraded     prod-2   kraftside/kraftside:0.2.0

Also set the image in the chart to kraftside/kraftside:0.2.0, because re-created pods always get the chart's image.
`, got)
	require.Equal(t, []string{"prod-0 " + newImage, "prod-2 " + newImage}, s.patches)
}

func TestUpgradeDryRun(t *testing.T) {
	s := newServer(t)
	got, err := upgraded(t, context.Background(), s, true, runningPod("prod-0", oldImage),
		runningPod("prod-1", oldImage))
	require.NoError(t, err)
	require.Contains(t, got, "would be upgraded   prod-0   kraftside/kraftside:0.1.0\n")
	require.Contains(t, got, "nothing was modified")
	require.Empty(t, s.patches)
}

// The first pod that fails to upgrade is rolled back, and the remaining pods are not changed.
func TestUpgradeFails(t *testing.T) {
	s := newServer(t)
	s.patched = func(pod object, image string) {
		if pod["metadata"].(object)["name"] == "prod-1" && image == newImage {
			failingKubelet(pod, "ImagePullBackOff", "not there")
			return
		}
		kubelet(pod, image)
	}
	got, err := upgraded(t, context.Background(), s, false, runningPod("prod-0", oldImage),
		runningPod("prod-1", oldImage), runningPod("prod-2", oldImage))
	require.EqualError(t, err, "pod prod-1 was rolled back and is Ready; the remaining pods were not changed")
	require.Equal(t, cli.Failed, cli.ExitCode(err))
	require.Contains(t, got, `
  upgraded        prod-0   kraftside/kraftside:0.2.0
  rolled back     prod-1   kraftside/kraftside:0.1.0   the sidecar cannot start: ImagePullBackOff: not there; the pod was rolled back and is Ready
  not attempted   prod-2   kraftside/kraftside:0.1.0
`)
	require.Equal(t, []string{"prod-0 " + newImage, "prod-1 " + newImage, "prod-1 " + oldImage}, s.patches)
	require.Contains(t, got, "leave the chart unchanged")
	require.NotContains(t, got, "set the image in the chart")
}

// The upgrade fails if a pod does not become ready in time, whatever the reason.
func TestUpgradeTimesOut(t *testing.T) {
	for want, patched := range map[string]func(pod object, image string){
		"timed out after 300 ms: the sidecar is still running the previous image": func(object, string) {},
		"timed out after 300 ms: the sidecar is waiting: ErrImagePull": func(pod object, _ string) {
			failingKubelet(pod, "ErrImagePull", "")
		},
		"timed out after 300 ms: the pod is not Ready: containers with unready status": func(pod object, image string) {
			kubelet(pod, image)
			setReady(pod, "False")
		},
		"timed out after 300 ms: the sidecar is not ready": func(pod object, image string) {
			kubelet(pod, image)
			sidecarStatusOf(pod)["started"] = false
		},
		"timed out after 300 ms: the sidecar exited with code 3": func(pod object, image string) {
			kubelet(pod, image)
			sidecarStatusOf(pod)["state"] = object{"terminated": object{"exitCode": 3}}
		},
	} {
		s := newServer(t)
		s.patched = func(pod object, image string) {
			if image == newImage {
				patched(pod, image)
			} else {
				kubelet(pod, image)
			}
		}
		got, err := upgraded(t, context.Background(), s, false, runningPod("prod-0", oldImage))
		require.Contains(t, got, want)
		require.ErrorContains(t, err, "was rolled back and is Ready")
	}
}

// A container in a crash loop never counts as upgraded.
func TestUpgradeCrashes(t *testing.T) {
	s := newServer(t)
	c := s.connect()
	s.add(runningPod("prod-0", oldImage))
	before, err := c.onePod(context.Background(), "prod-0")
	require.NoError(t, err)
	w := &wait{old: before.sidecarStatus()}
	now := time.Now()
	for i := range 5 {
		path := "/api/v1/namespaces/kafka/pods/prod-0"
		kubelet(s.objects[path], newImage)
		p, err := c.onePod(context.Background(), "prod-0")
		require.NoError(t, err)
		done, err := w.look(p, now.Add(time.Duration(i)*4*time.Second), 5*time.Second)
		require.NoError(t, err)
		require.False(t, done, "the container is different on every poll")
	}
}

// Pods that are not eligible for an in-place upgrade are skipped, and this is reported as a finding.
func TestUpgradeSkipsIneligiblePods(t *testing.T) {
	s := newServer(t)
	s.patched = kubelet
	c := s.connect()
	s.add(runningPod("prod-0", oldImage))
	s.add(runningPod("prod-1", oldImage))
	s.add(runningPod("prod-2", oldImage))
	s.add(runningPod("prod-3", oldImage))
	spec := func(n int) object {
		return s.objects[fmt.Sprintf("/api/v1/namespaces/kafka/pods/prod-%d", n)]["spec"].(object)
	}
	delete(spec(0), "initContainers")
	delete(spec(1)["initContainers"].([]any)[0].(object), "restartPolicy")
	s.pod("prod-2")["status"].(object)["conditions"] = []any{
		object{"type": "Ready", "status": "False", "message": "containers with unready status: [kafka]"},
	}
	s.objects["/api/v1/namespaces/kafka/pods/prod-3"]["metadata"].(object)["deletionTimestamp"] = "2026-01-01T00:00:00Z"
	u, err := c.UpgradeInPlace(context.Background(), &display.Output{},
		Change{Brokers: Brokers{Cluster: "prod", Flavour: flavours[0]}, Image: newImage, Timeout: time.Second})
	require.NoError(t, err)
	require.True(t, u.Found())
	require.Equal(t, []UpgradedPod{
		{"prod-0", PassedOver, "", "", "the pod has no init container kraftside"},
		{"prod-1", PassedOver, oldImage, oldImage, "init container kraftside does not have restartPolicy Always"},
		{"prod-2", PassedOver, oldImage, oldImage, "the pod is not Ready: containers with unready status: [kafka]"},
		{"prod-3", PassedOver, oldImage, oldImage, "the pod is being deleted"},
	}, u.Pods)
	require.Empty(t, s.patches)
}

// Kubelets older than 1.32 do not restart the container, so their pods are skipped. Without permission to read nodes,
// the upgrade times out instead.
func TestUpgradeOnOldNodes(t *testing.T) {
	s := newServer(t)
	s.patched = kubelet
	at := func(node, pod string) string {
		return strings.Replace(pod, "nodeName: node", "nodeName: "+node, 1)
	}
	node := func(name, kubelet string) string {
		return fmt.Sprintf(
			"{apiVersion: v1, kind: Node, metadata: {name: %s}, status: {nodeInfo: {kubeletVersion: %s}}}", name,
			kubelet)
	}
	got, err := upgraded(t, context.Background(), s, false, node("old", "v1.31.14-gke.1"), node("new", "v1.32.0"),
		at("old", runningPod("prod-0", oldImage)), at("new", runningPod("prod-1", oldImage)))
	require.NoError(t, err)
	require.Contains(t, got, "1 upgraded, 1 skipped")
	require.Contains(t, got, "node old runs kubelet v1.31.14-gke.1, and restarting a sidecar on an image change "+
		"requires 1.32 or later: set the image in the chart and roll the broker")
	require.Equal(t, []string{"prod-1 " + newImage}, s.patches)

	s.denied = []string{"get nodes"}
	_, err = upgraded(t, context.Background(), s, false)
	require.NoError(t, err)
	require.Equal(t, []string{"prod-1 " + newImage, "prod-0 " + newImage}, s.patches)
}

// An interrupted upgrade reports the state of the current pod.
func TestUpgradeInterrupted(t *testing.T) {
	s := newServer(t)
	ctx, stop := context.WithCancel(context.Background())
	s.patched = func(object, string) { stop() }
	got, err := upgraded(t, ctx, s, false, runningPod("prod-0", oldImage), runningPod("prod-1", oldImage))
	require.ErrorContains(t, err, "interrupted: pod prod-0 ")
	require.Equal(t, cli.Failed, cli.ExitCode(err))
	require.Contains(t, got, "unconfirmed     prod-0   kraftside/kraftside:0.2.0   interrupted ")
	require.Contains(t, got, "not attempted   prod-1   kraftside/kraftside:0.1.0\n")
	require.Equal(t, []string{"prod-0 " + newImage}, s.patches)
}

// A pod that is re-created during the upgrade is not mistaken for the patched pod.
func TestUpgradeReplaced(t *testing.T) {
	s := newServer(t)
	s.patched = func(pod object, _ string) { pod["metadata"].(object)["uid"] = "another" }
	_, err := upgraded(t, context.Background(), s, false, runningPod("prod-0", oldImage))
	require.EqualError(t, err,
		"pod prod-0: the pod was deleted while its sidecar was starting; the remaining pods were not changed")
}

func TestUpgradeRefused(t *testing.T) {
	s := newServer(t)
	s.denied = []string{"patch pods"}
	got, err := upgraded(t, context.Background(), s, false, runningPod("prod-0", oldImage))
	require.EqualError(t, err, `change the image of pod prod-0: cannot patch resource "pods"`)
	require.Contains(t, got, "not attempted   prod-0   kraftside/kraftside:0.1.0")
	_, err = upgraded(t, context.Background(), newServer(t), false)
	require.Equal(t, cli.NotFound, cli.ExitCode(err))
	require.Error(t, (&Change{Timeout: 1}).Validate())
	require.Error(t, (&Change{Image: "a b", Timeout: 1}).Validate())
	require.Error(t, (&Change{Image: "a"}).Validate())
}

func TestSameImage(t *testing.T) {
	for _, pair := range [][2]string{
		{"kraftside/kraftside:1", "docker.io/kraftside/kraftside:1"},
		{"kraftside", "docker.io/library/kraftside:latest"},
		{"localhost/a:1", "localhost/a:1"}, {"registry:5000/a", "registry:5000/a:latest"},
		{"a/b@sha256:1", "docker.io/a/b@sha256:1"},
	} {
		require.True(t, sameImage(pair[0], pair[1]), pair)
	}
	require.False(t, sameImage("a/b:1", "a/b:2"))
	require.False(t, sameImage("ghcr.io/a/b:1", "a/b:1"))
}
