package kubernetes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// breakages holds the ways in which a kubelet reports a sidecar that keeps its pod from being Ready.
var breakages = map[string]func(pod object){
	"crash loop":   func(pod object) { failingKubelet(pod, "CrashLoopBackOff", "") },
	"failing pull": stoppedForPull,
	"ready between two crashes": func(pod object) {
		sidecarStatusOf(pod)["state"] = object{"running": object{"startedAt": time.Now().UTC().Format(time.RFC3339)}}
		sidecarStatusOf(pod)["lastState"] = object{"terminated": object{"exitCode": 137}}
	},
}

// stoppedForPull updates a pod's status as kubelet 1.34 does while it cannot pull the new image of a running sidecar.
func stoppedForPull(pod object) {
	failingKubelet(pod, "", "")
	sidecarStatusOf(pod)["state"] = object{"terminated": object{"exitCode": 0}}
}

func withPods(t *testing.T, names ...string) *apiServer {
	s := newServer(t)
	s.patched = kubelet
	for _, name := range names {
		s.add(runningPod(name, oldImage))
	}
	return s
}

func TestUpgradeRepairsFailingPodsFirst(t *testing.T) {
	for name, breakage := range breakages {
		t.Run(name, func(t *testing.T) {
			s := withPods(t, "prod-0", "prod-1", "prod-2")
			breakage(s.pod("prod-2"))
			got, err := upgraded(t, t.Context(), s, false)
			require.NoError(t, err)
			require.Equal(t, []string{"prod-2 " + newImage, "prod-0 " + newImage, "prod-1 " + newImage}, s.patches)
			require.Contains(t, got, "upgraded   prod-2   kraftside/kraftside:0.2.0   its sidecar was failing")
		})
	}
}

// Repairs do not wait for their brokers, which may need each other for a quorum. Healthy pods wait for the repairs.
func TestUpgradeKeepsTheLastReadyBroker(t *testing.T) {
	s := withPods(t, "prod-0", "prod-1", "prod-2")
	s.patched = func(pod object, image string) {
		kubelet(pod, image)
		setReady(pod, "False")
	}
	stoppedForPull(s.pod("prod-1"))
	stoppedForPull(s.pod("prod-2"))
	_, err := upgraded(t, t.Context(), s, false)
	require.ErrorContains(t, err, "the healthy pods were not changed")
	require.Equal(t, []string{"prod-1 " + newImage, "prod-2 " + newImage}, s.patches)
}

func TestFailedRepairIsNotRolledBack(t *testing.T) {
	s := withPods(t, "prod-0")
	s.patched = nil
	failingKubelet(s.pod("prod-0"), "CrashLoopBackOff", "")
	got, err := upgraded(t, t.Context(), s, false)
	require.ErrorContains(t, err, "the sidecar is waiting: CrashLoopBackOff")
	require.Contains(t, got, "unconfirmed")
	require.Equal(t, []string{"prod-0 " + newImage}, s.patches)
}

func TestUpgradeTestsTheImageFirst(t *testing.T) {
	for want, state := range map[string]object{
		"cannot be started on node node: ImagePullBackOff": {"waiting": object{"reason": "ImagePullBackOff"}},
		"failed on node node: exit code 255":               {"terminated": object{"exitCode": 255}},
		"did not pull the image within 300 ms":             {"waiting": object{"reason": "ContainerCreating"}},
	} {
		s := withPods(t, "prod-0", "prod-1")
		s.pulls["node"] = pullStatus(state, "")
		got, err := upgraded(t, t.Context(), s, false)
		require.ErrorContains(t, err, want)
		require.Empty(t, s.patches)
		require.Contains(t, got, "No pod was upgraded, so leave the chart unchanged.")
		require.Nil(t, s.pod("kraftside-pull-node"))
	}
}

func TestUpgradeToSecondTag(t *testing.T) {
	s := withPods(t, "prod-0", "prod-1")
	s.pulls["node"] = pullStatus(object{"terminated": object{"exitCode": 0}}, "id-"+oldImage)
	s.patched = func(pod object, _ string) { kubelet(pod, oldImage) } // the runtime reports the first tag
	stoppedForPull(s.pod("prod-1"))
	got, err := upgraded(t, t.Context(), s, false)
	require.NoError(t, err)
	require.Contains(t, got, "up to date   prod-0   kraftside/kraftside:0.1.0   already runs the same image")
	require.Equal(t, []string{"prod-1 " + newImage}, s.patches, "only the failing sidecar is restarted")
}

// Earlier releases needed only get, list and patch.
func TestUpgradeWithoutPermissionToCreatePods(t *testing.T) {
	s := withPods(t, "prod-0", "prod-1")
	s.denied = []string{"create pods"}
	s.patched = func(pod object, image string) {
		if image == newImage && pod["metadata"].(object)["name"] == "prod-1" {
			stoppedForPull(pod)
		} else {
			kubelet(pod, image)
		}
	}
	got, err := upgraded(t, t.Context(), s, false)
	require.Contains(t, got, `the image could not be tested on the node first: cannot create resource "pods"`)
	require.Contains(t, got, "gave up after 20 ms: the old container has stopped, but the kubelet has "+
		"not started the new one")
	require.ErrorContains(t, err, "rolled back and is Ready")
}

// For a minute, a repaired sidecar looks like one in a crash loop.
func TestUpgradeRerunAfterRepair(t *testing.T) {
	s := newServer(t)
	s.add(runningPod("prod-0", newImage))
	breakages["ready between two crashes"](s.pod("prod-0"))
	got, err := upgraded(t, t.Context(), s, false)
	require.NoError(t, err)
	require.Contains(t, got, "1 up to date")
}

// The pod is Ready although the worker crashes, because the supervisor keeps running.
func TestUpgradeRollsBackACrashingWorker(t *testing.T) {
	s := withPods(t, "prod-0", "prod-1", "prod-2")
	s.logs = map[string]string{
		"prod-0": `{"level":"INFO","msg":"starting kraftside"}`,
		"prod-1": "panic: x\n" + `{"level":"ERROR","msg":"the worker is not running","cause":"crash","detail":"exit code 2"}`,
	}
	got, err := upgraded(t, t.Context(), s, false)
	require.Contains(t, got, "the sidecar's worker failed with the new image: crash, exit code 2; the pod was rolled back")
	require.EqualError(t, err, "pod prod-1 was rolled back and is Ready; the remaining pods were not changed")
	require.Equal(t, "memory, killed", failureIn(`level=ERROR msg="the worker is not running" cause=memory detail="killed" failures=1`))
	require.Equal(t, []string{"prod-0 " + newImage, "prod-1 " + newImage, "prod-1 " + oldImage}, s.patches)
}
