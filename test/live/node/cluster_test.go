//go:build node

package node

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

var brokers = []string{"kafka-0", "kafka-1", "kafka-2"}

// try runs a command, and returns its combined output and its exit code.
func try(t *testing.T, name string, args ...string) (string, int) {
	t.Helper()
	cmd := exec.CommandContext(await.Context(t), name, args...)
	out, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", err)
	return string(out), cmd.ProcessState.ExitCode()
}

// must runs a command that has to succeed, and returns its output.
func must(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, code := try(t, name, args...)
	require.Zero(t, code, "%s %v: %s", name, args, out)
	return out
}

// kraftside runs the CLI, logs its output, and requires the given exit code.
func kraftside(t *testing.T, wantCode int, args ...string) string {
	t.Helper()
	out, code := try(t, filepath.Join(stateDir, "kraftside"), args...)
	t.Logf("kraftside %s\n%s", strings.Join(args, " "), out)
	require.Equal(t, wantCode, code)
	return out
}

// awaitOutput reruns the CLI until its output contains all the given texts, ignoring line breaks.
func awaitOutput(t *testing.T, args string, texts ...string) {
	t.Helper()
	var out string
	await.Until(t, fmt.Sprintf("kraftside %s to print %q", args, texts), func() error {
		out, _ = try(t, filepath.Join(stateDir, "kraftside"), strings.Fields(args)...)
		joined := strings.Join(strings.Fields(out), " ")
		if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(joined, text) }) {
			time.Sleep(time.Second) // each attempt costs CPU time that the cluster needs
			return fmt.Errorf("got\n%s", out)
		}
		return nil
	})
	t.Logf("kraftside %s\n%s", args, out)
}

// field returns the result of a JSONPath expression for a pod.
func field(t *testing.T, pod, path string) string {
	t.Helper()
	return must(t, "kubectl", "get", "pod", pod, "-o", "jsonpath="+path)
}

// fields returns the result of a JSONPath expression for each broker pod.
func fields(t *testing.T, path string) (all []string) {
	t.Helper()
	for _, pod := range brokers {
		all = append(all, field(t, pod, path))
	}
	return all
}

// These are JSONPath expressions for a broker pod.
const (
	sidecarImage     = "{.spec.initContainers[0].image}"
	sidecarContainer = "{.status.initContainerStatuses[0].containerID}"
	brokerContainer  = "{.status.containerStatuses[0].containerID}"
)

func awaitReady(t *testing.T, pods ...string) {
	t.Helper()
	for _, pod := range pods {
		must(t, "kubectl", "wait", "--for", "create", "--timeout", "5m", "pod/"+pod)
		must(t, "kubectl", "wait", "--for", "condition=Ready", "--timeout", "5m", "pod/"+pod)
	}
}

// roll restarts pods as Strimzi does. It waits up to 5 minutes for a pod to be Ready before it deletes the pod, and moves
// on the first time that it sees the replacement Ready.
func roll(t *testing.T, pods ...string) {
	t.Helper()
	for _, pod := range pods {
		awaitReady(t, pod)
		must(t, "kubectl", "delete", "pod", pod)
		awaitReady(t, pod)
	}
}

// setImage changes a sidecar's image without any check, as kubectl does.
func setImage(t *testing.T, pod, image string) {
	t.Helper()
	must(t, "kubectl", "patch", "pod", pod, "-p", `{"spec":{"initContainers":[{"name":"kraftside","image":"`+image+`"}]}}`)
}

func startKafka(t *testing.T) {
	java, err := exec.LookPath("java")
	require.NoError(t, err)
	java, err = filepath.EvalSymlinks(java)
	require.NoError(t, err)
	classPath, err := jvm.ClassPath(context.Background(), jvm.Newest)
	require.NoError(t, err)
	logging, err := jvm.DocumentedLogging("../../../docs/broker-log.md", brokerLogPort)
	require.NoError(t, err)
	logFile := filepath.Join(stateDir, "logging", "log4j2.properties")
	require.NoError(t, os.Mkdir(filepath.Dir(logFile), 0o755))
	require.NoError(t, os.WriteFile(logFile, []byte(jvm.WithoutLog4j1(logging)), 0o644))
	logOption := "-Dlog4j2.configurationFile=" + logFile
	jars := filepath.Dir(filepath.SplitList(classPath)[0])
	javaSettings, _ := filepath.Glob("/etc/java-*") // Debian's JDK links to these
	var dataDirs []string
	for _, pod := range brokers {
		dataDirs = append(dataDirs, filepath.Join(stateDir, pod))
		require.NoError(t, os.Mkdir(filepath.Join(stateDir, pod), 0o755))
		require.NoError(t, os.Chown(filepath.Join(stateDir, pod), 1001, 0))
	}
	var manifests bytes.Buffer
	require.NoError(t, template.Must(template.ParseFiles("testdata/kafka.yaml")).Execute(&manifests, map[string]any{
		"Java": java, "LogOption": logOption, "ClassPath": jars + "/*", "ClusterID": clusterID, "DataDirs": dataDirs,
		"HostDirs": append(javaSettings, "/usr", filepath.Dir(filepath.Dir(java)), jars, filepath.Dir(logFile)),
	}))
	file := filepath.Join(stateDir, "kafka.yaml")
	require.NoError(t, os.WriteFile(file, manifests.Bytes(), 0o644))
	must(t, "kubectl", "apply", "-f", file)
	awaitReady(t, brokers...)
}

// process returns the PID of a pod's supervisor, worker or standby, or 0 if there is none.
func process(pod, role string) int {
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		env, _ := os.ReadFile(file) // the process may have exited
		if bytes.Contains(env, []byte("HOSTNAME="+pod+"\x00")) && bytes.Contains(env, []byte(`"Role":"`+role+`"`)) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			return pid
		}
	}
	return 0
}

func awaitProcess(t *testing.T, pod, role string) (pid int) {
	t.Helper()
	await.True(t, "the "+role+" of "+pod, func() bool {
		pid = process(pod, role)
		return pid != 0
	})
	return pid
}
