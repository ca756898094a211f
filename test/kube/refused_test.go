package kube

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The chart rejects unworkable values at install time, and gives the reason.
func TestRefused(t *testing.T) {
	for values, want := range map[string]string{
		`{}`:                                    "cluster is empty: set it to the name of the Kafka cluster",
		`{cluster: x, injection: {mode: none}}`: "nothing to install",
		`{flavour: custom}`:                     "custom.labels is empty",
		`{cluster: x, source: quorum}`:          "source=quorum requires kafka.bootstrap and kafka.controllers",
		`{injection: {mode: none}, standalone: {enabled: true}}`:                                                             "standalone mode requires kafka.bootstrap",
		`{cluster: x, injection: {mod: policy}}`:                                                                             "additional properties 'mod' not allowed",
		`{cluster: x, flavour: strimsi}`:                                                                                     "value must be one of",
		`{cluster: x, image: {digest: sha256:abc}}`:                                                                          "does not match pattern",
		`{cluster: x, resources: {limits: {memory: 31Mi}}}`:                                                                  "resources.limits.memory is 31Mi: the supervisor needs at least 32Mi",
		`{cluster: x, resources: {requests: {memory: 1Gi}}}`:                                                                 "resources.requests exceed resources.limits",
		`{cluster: x, ports: {http: 0}}`:                                                                                     "minimum",
		`{cluster: x, injection: {enabled: true}}`:                                                                           "image.repository is empty: specify an image that your nodes can pull",
		`{cluster: x, flavour: cfk, injection: {mode: snippet}}`:                                                             "image.repository is empty",
		`{cluster: x, injection: {mode: kyverno, enabled: true}}`:                                                            "image.repository is empty",
		`{cluster: x, image: {repository: "https://example.com/kraftside"}}`:                                                 `invalid image.repository "https://example.com/kraftside": expected REGISTRY/NAME in lowercase`,
		`{cluster: x, image: {repository: "example.com/kraftside:0.1.0"}}`:                                                   "or a tag (set the tag in image.tag)",
		`{cluster: x, image: {repository: "example.com/Kraftside"}}`:                                                         "in lowercase",
		`{cluster: x, image: {tag: "0.1.0 "}}`:                                                                               `invalid image.tag "0.1.0 "`,
		`{cluster: x, resources: {requests: {cpu: 100m, memory: 1Gi}, limits: {cpu: "1", memory: 1000Mi}}}`:                  "resources.requests exceed resources.limits",
		`{cluster: x, resources: {requests: {cpu: "0.6", memory: 1Gi}, limits: {cpu: 500m, memory: 1Gi}}}`:                   "resources.requests exceed resources.limits",
		`{cluster: x, ports: {http: 9092}}`:                                                                                  "ports.http conflicts with a broker port",
		`{cluster: x, ports: {admin: 9094}, kafka: {bootstrap: ["localhost:9094"]}}`:                                         "ports.admin conflicts with a broker port",
		`{cluster: x, ports: {http: 9192}}`:                                                                                  "ports.http and ports.admin must be different",
		`{injection: {mode: none}, standalone: {enabled: true}, ports: {brokerLog: 9466}}`:                                   "ports.brokerLog requires sidecar mode",
		`{cluster: x, state: {kind: claims}}`:                                                                                "state.pods is empty",
		`{cluster: x, flavour: cfk, image: {repository: r}, injection: {mode: snippet}, state: {kind: claims, pods: [x-0]}}`: "state.kind=claims requires injection.mode=policy or kyverno",
		`{cluster: x, injection: {mode: snippet}}`:                                                                           "injection.mode=snippet does not work with Strimzi",
		`{cluster: x, kafkaUser: {enabled: true}}`:                                                                           "kafkaUser is not needed",
		`{cluster: x, flavour: cfk, kafkaUser: {enabled: true}}`:                                                             "kafkaUser requires Strimzi",
		`{cluster: x, notify: {webhook: {urlKey: url}}}`:                                                                     "notify.webhook names a key in a Secret: set notify.secret",
		`{cluster: x, notify: {secret: s, alertmanager: {urls: ["http://a"], urlKey: url}}}`:                                 "are both set",
		`{cluster: x, notify: {alertmanager: {urls: ["http://user:password@a"]}}}`:                                           "does not match pattern",
		`{cluster: x, state: {kind: volume}}`:                                                                                "state.volume is empty",
		`{cluster: x, state: {kind: volume, volume: v, subPath: kafka-log0}}`:                                                "does not match pattern",
		`{cluster: x, brokersNamespace: other}`:                                                                              "the brokers are in namespace other: install the chart there",
		`{flavour: custom, custom: {labels: {app: k}}, state: {kind: volume, volume: data}}`:                                 "Kafka does not start if a log directory contains an unknown subdirectory",
		`{cluster: x, flavour: bitnami, source: quorum, custom: {nodeIdOffset: 100}, injection: {mode: snippet},
		  kafka: {bootstrap: ["b:9092"], controllers: ["c:9093"]}}`: "cannot add custom.nodeIdOffset",
		`{cluster: x, monitoring: {podMonitor: {enabled: true}, serviceMonitor: {enabled: true}}}`: "monitoring.podMonitor and monitoring.serviceMonitor are both enabled, so Prometheus would scrape every sidecar twice",
		`{cluster: x, flavour: cfk, networkPolicy: {enabled: true}}`:                               "networkPolicy.enabled could cut the brokers off from their clients",
		`{cluster: x, networkPolicy: {enabled: true}}`:                                             "set networkPolicy.brokersIsolated to true",
		`{cluster: x, ports: {admin: 0}, networkPolicy: {adminFrom: [{podSelector: {}}]}}`:         "networkPolicy.adminFrom is set, but the Admin API endpoint is disabled because ports.admin is 0",
		`{cluster: x, standalone: {serviceAccount: {name: a, annotations: {b: c}}}}`:               "requires standalone.serviceAccount.create",
		`{cluster: x, networkPolicy: {extraEgress: [{port: 443}]}}`:                                "additional properties 'port' not allowed",
		`{cluster: x, networkPolicy: {httpFrom: [{}]}}`:                                            "minProperties",
	} {
		_, err := render(t, values)
		require.ErrorContains(t, err, want, values)
	}
}
