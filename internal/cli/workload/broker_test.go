package workload

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// brokerPod returns a Strimzi pod whose broker ended a minute ago, and waits for its restart.
func brokerPod(namespace, name, reason string, exitCode int) dict {
	return dict{
		"metadata": dict{"name": name, "namespace": namespace, "labels": dict{"strimzi.io/cluster": "prod", "strimzi.io/broker-role": "true"}},
		"spec": dict{"subdomain": "prod-kafka-brokers", "containers": array{
			dict{"name": "kraftside"}, dict{"name": "kafka", "resources": dict{"limits": dict{"memory": "512Mi"}}},
		}},
		"status": dict{"phase": "Running", "containerStatuses": array{dict{"name": "kraftside", "restartCount": 1}, dict{
			"name": "kafka", "restartCount": 6, "state": dict{"waiting": dict{"reason": "CrashLoopBackOff"}},
			"lastState": dict{"terminated": dict{"reason": reason, "exitCode": exitCode, "finishedAt": stamp(60)}},
		}}},
	}
}

func serveBrokers(t *testing.T, log string, pods ...dict) *Cluster {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		if strings.HasSuffix(r.URL.Path, "/log") && q.Get("previous") == "true" && q.Get("container") == "kafka" {
			fmt.Fprint(w, log)
			return
		}
		var items []dict
		for _, p := range pods {
			m := p["metadata"].(dict)
			isInScope := r.URL.Path == "/api/v1/pods" || r.URL.Path == pathOf(podKind, m["namespace"].(string))
			if isInScope && (q.Get("fieldSelector") == "metadata.name="+m["name"].(string) || q.Get("labelSelector") == brokerSelectors[0]) {
				items = append(items, p)
			}
		}
		_ = json.NewEncoder(w).Encode(dict{"items": items})
	}))
	t.Cleanup(server.Close)
	return &Cluster{Client: server.Client(), URL: server.URL}
}

func brokerAnswer(t *testing.T, c *Cluster, cause string, downFor int, hosts ...string) (*BrokerPod, api.Answer) {
	pod := FindBroker(t.Context(), c, Broker{ID: "2", Hosts: hosts, Clock: humanize.Clock{Now: testNow, Zone: time.UTC}})
	a := api.Answer{Why: "Unchanged."}
	pod.AddTo(&a, &api.Finding{Since: new(api.Time(millis(downFor))), Differential: &api.Differential{Symptom: "brokerDown", Cause: &cause}})
	return pod, a
}

func TestBrokerPodIsFound(t *testing.T) {
	c := serveBrokers(t, "", brokerPod("kafka", "prod-pool-2", "Error", 1), brokerPod("kafka", "prod-pool-12", "Error", 1),
		brokerPod("staging", "prod-pool-2", "Error", 1))
	pod, _ := brokerAnswer(t, c, "", 100, "kafka.example.com", "prod-pool-2.prod-kafka-brokers.staging.svc")
	require.Equal(t, []string{"staging", "host"}, []string{pod.Namespace, pod.Link})

	pod, a := brokerAnswer(t, c, "", 100, "kafka.example.com")
	require.Contains(t, pod.NotUsed, "2 pods may be broker 2")
	require.Equal(t, "Unchanged.", a.Why)

	c.Namespaces = []string{"kafka"}
	pod, _ = brokerAnswer(t, c, "", 100)
	require.Equal(t, []string{"prod-pool-2", "labels"}, []string{pod.Name, pod.Link})
}

func TestBrokerWasOOMKilled(t *testing.T) {
	c := serveBrokers(t, "", brokerPod("kafka", "prod-pool-2", "OOMKilled", 137))
	_, a := brokerAnswer(t, c, "brokerFailed", 500)
	require.Equal(t, "Because its container was OOM-killed with a memory limit of 512Mi.", a.Why)
	require.Contains(t, a.Next, "Give Strimzi 5 min")
	require.Contains(t, a.Pods, "Pod kafka/prod-pool-2 is in the state CrashLoopBackOff, with 6 restarts. Its last run was OOM-killed")

	_, a = brokerAnswer(t, c, "brokerShutdown", 500)
	require.Contains(t, a.Why, "OOM-killed", "the shutdown applied the limit")
	_, a = brokerAnswer(t, c, "logRecovery", 500)
	require.Equal(t, "Unchanged.", a.Why)
	_, a = brokerAnswer(t, c, "brokerFailed", -100)
	require.Equal(t, "Unchanged.", a.Why, "the run ended long before the outage")
}

func TestBrokerException(t *testing.T) {
	logAt := func(ago int) string {
		return stamp(ago) + " 2027-01-02 11:00:00 ERROR [handler-0] LogDirFailureChannel:79 - Error while appending records to clicks-0 in dir /data\n" +
			stamp(ago) + " java.io.IOException: No space left on device\n" + stamp(ago) + " \tat java.base/sun.nio.ch.IOUtil.write(IOUtil.java:67)\n"
	}
	pod := brokerPod("kafka", "prod-pool-2", "Error", 1)
	_, a := brokerAnswer(t, serveBrokers(t, strings.Replace(logAt(61), "11:00:00", "11:58:59", 1), pod), "", 50)
	require.Equal(t, []string{"IOException: No space left on device"}, a.Quote)
	require.Equal(t, "Probably because of the error that ended its last run.", a.Why)

	_, a = brokerAnswer(t, serveBrokers(t, logAt(3600), pod), "", 50)
	require.Empty(t, a.Quote, "the broker outlived the error")

	pod["status"].(dict)["containerStatuses"].(array)[1].(dict)["state"] = dict{"running": dict{"startedAt": stamp(50)}}
	running, a := brokerAnswer(t, serveBrokers(t, strings.Replace(logAt(61), "11:00:00", "11:58:59", 1), pod), "", 50)
	require.NotEmpty(t, a.Quote, "the outage lasts")
	var healthy api.Answer
	running.AddTo(&healthy, nil)
	require.Empty(t, healthy.Log)
	require.Empty(t, healthy.Quote)
}
