apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: ks-kraftside.kafka.kraftside.io
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.7.0
spec:
  failurePolicy: Ignore
  reinvocationPolicy: IfNeeded
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: kafka
    objectSelector:
      matchLabels:
          app.kubernetes.io/instance: kafka
          app.kubernetes.io/part-of: kafka
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: not-opted-out
      expression: "!has(object.metadata.annotations) || !('kraftside.io/inject' in object.metadata.annotations) || object.metadata.annotations['kraftside.io/inject'] != 'false'"
    - name: not-there-yet
      expression: "!has(object.spec.initContainers) || !object.spec.initContainers.exists(c, c.name == 'kraftside')"
    - name: is-a-broker
      expression: "object.spec.containers.exists(c, c.name == 'kafka' && (!has(c.env) || !c.env.exists(e, e.name.endsWith('PROCESS_ROLES') && has(e.value) && e.value == 'controller')))"
    - name: takes-the-volumes
      expression: "(!has(object.spec.volumes) || !object.spec.volumes.exists(v, v.name in ['kraftside-state','kraftside-config','kraftside-secret-0','kraftside-secret-1']))"
  variables:
    - name: pod
      expression: "object.metadata.name.replace('kraftside-preflight-', '')"
    - name: broker
      expression: "object.spec.containers.filter(c, c.name == 'kafka')[0]"
    - name: containers
      expression: "object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : [])"
    - name: guaranteed
      expression: "variables.containers.all(c, has(c.resources) && has(c.resources.limits) && has(c.resources.requests) && ['cpu', 'memory'].all(r, r in c.resources.limits && r in c.resources.requests && quantity(c.resources.limits[r]).compareTo(quantity(c.resources.requests[r])) == 0))"
    - name: noCPURequest
      expression: "!variables.broker.?resources.?requests.?cpu.hasValue() || !quantity(variables.broker.resources.requests.cpu).isGreaterThan(quantity('0'))"
    - name: bestEffort
      expression: "!has(object.spec.resources) && !variables.containers.exists(c, has(c.resources) && ['cpu', 'memory'].exists(r, has(c.resources.requests) && r in c.resources.requests && quantity(c.resources.requests[r]).isGreaterThan(quantity('0')) || has(c.resources.limits) && r in c.resources.limits && quantity(c.resources.limits[r]).isGreaterThan(quantity('0'))))"
    - name: diskIsLimited
      expression: "variables.containers.exists(c, has(c.resources) && has(c.resources.limits) && 'ephemeral-storage' in c.resources.limits)"
    - name: sharesResources
      expression: "has(object.spec.resources) && has(object.spec.resources.requests)"
    - name: nodeId
      expression: "object.metadata.name.split('-')[size(object.metadata.name.split('-')) - 1]"
    - name: env
      expression: "has(variables.broker.env) ? variables.broker.env : []"
    - name: dataMounts
      expression: "has(variables.broker.volumeMounts) ? variables.broker.volumeMounts.filter(m, m.mountPath.startsWith('/bitnami/kafka') && (!has(m.subPathExpr) || m.subPathExpr.split('$(').all(p, !p.contains(')') || variables.env.exists(e, p.startsWith(e.name + ')') && (!has(e.value) || !e.value.contains('$(')))))) : []"
    - name: pathEnv
      expression: "variables.env.filter(e, variables.dataMounts.exists(m, has(m.subPathExpr) && m.subPathExpr.contains('$(' + e.name + ')')))"
    - name: logDirs
      expression: "variables.dataMounts.map(m, m.mountPath + '/data'.replace('NODE', variables.nodeId))"
    - name: user
      expression: "has(variables.broker.securityContext) && has(variables.broker.securityContext.runAsUser) ? [variables.broker.securityContext.runAsUser] : (has(object.spec.securityContext) && has(object.spec.securityContext.runAsUser) ? [] : [1001])"
    - name: root
      expression: "variables.user == [0] || size(variables.user) == 0 && has(object.spec.securityContext) && has(object.spec.securityContext.runAsUser) && object.spec.securityContext.runAsUser == 0"
    - name: place
      expression: "'/spec/initContainers/' + string(has(object.spec.initContainers) ? size(object.spec.initContainers) : 0)"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: |-
          (has(object.spec.volumes) ? [] : [JSONPatch{op: "add", path: "/spec/volumes", value: []}]) +
          (has(object.spec.initContainers) ? [] : [JSONPatch{op: "add", path: "/spec/initContainers", value: []}]) +
          (has(object.metadata.annotations) ? [] : [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}]) +
          [
            JSONPatch{op: "add", path: "/spec/volumes/-", value: {"configMap": dyn({"name": dyn("ks-kraftside"), "optional": dyn(true)}), "name": dyn("kraftside-config")}},
            JSONPatch{op: "add", path: "/spec/volumes/-", value: {"name": dyn("kraftside-secret-0"), "secret": dyn({"optional": dyn(true), "secretName": dyn("kafka-user-passwords")})}},
            JSONPatch{op: "add", path: "/spec/volumes/-", value: {"name": dyn("kraftside-secret-1"), "secret": dyn({"optional": dyn(true), "secretName": dyn("ks-kraftside-peers")})}},
            JSONPatch{op: "add", path: "/spec/volumes/-", value: {"emptyDir": dyn({}), "name": dyn("kraftside-state")}},
            JSONPatch{op: "add", path: "/spec/initContainers/-", value: {"args": dyn([dyn("run"), dyn("--follow-config"), dyn("--config=/etc/kraftside/kraftside.yaml")]), "env": dyn([dyn({"name": dyn("GOMEMLIMIT"), "value": dyn("320MiB")}), dyn({"name": dyn("KRAFTSIDE_HTTP_LISTEN"), "value": dyn(":9464")}), dyn({"name": dyn("KRAFTSIDE_HTTP_TOKEN_FILE"), "value": dyn("/etc/kraftside-secrets/ks-kraftside-peers/token")}), dyn({"name": dyn("KRAFTSIDE_METADATA_DIR"), "value": dyn(variables.logDirs[0])}), dyn({"name": dyn("KRAFTSIDE_OFFSETS_DIRS"), "value": dyn(variables.logDirs.join(','))})] + variables.pathEnv.map(e, dyn(e))), "image": dyn("registry.example.com/kraftside:0.7.0"), "imagePullPolicy": dyn("IfNotPresent"), "name": dyn("kraftside"), "ports": dyn([dyn({"containerPort": dyn(9464), "name": dyn("ks-http"), "protocol": dyn("TCP")}), dyn({"containerPort": dyn(9192), "name": dyn("ks-admin"), "protocol": dyn("TCP")})]), "resources": dyn(variables.guaranteed ? {"limits": dyn({"cpu": dyn("500m"), "memory": dyn("384Mi")}), "requests": dyn({"cpu": dyn("500m"), "ephemeral-storage": dyn("1024Mi"), "memory": dyn("384Mi")})} : {"limits": dyn({"cpu": dyn("500m"), "memory": dyn("384Mi")}), "requests": dyn({"cpu": dyn("50m"), "ephemeral-storage": dyn("1024Mi"), "memory": dyn("160Mi")})}), "restartPolicy": dyn("Always"), "securityContext": dyn({"allowPrivilegeEscalation": dyn(false), "capabilities": dyn({"drop": dyn([dyn("ALL")])}), "readOnlyRootFilesystem": dyn(true), "runAsNonRoot": dyn(!variables.root), "seccompProfile": dyn({"type": dyn("RuntimeDefault")})}), "volumeMounts": dyn([dyn({"mountPath": dyn("/etc/kraftside"), "name": dyn("kraftside-config"), "readOnly": dyn(true)}), dyn({"mountPath": dyn("/etc/kraftside-secrets/kafka-user-passwords"), "name": dyn("kraftside-secret-0"), "readOnly": dyn(true)}), dyn({"mountPath": dyn("/etc/kraftside-secrets/ks-kraftside-peers"), "name": dyn("kraftside-secret-1"), "readOnly": dyn(true)}), dyn({"mountPath": dyn("/var/lib/kraftside"), "name": dyn("kraftside-state")})] + variables.dataMounts.map(m, has(m.subPathExpr) ? dyn({"mountPath": dyn(m.mountPath), "name": dyn(m.name), "readOnly": dyn(true), "subPathExpr": dyn(m.subPathExpr)}) : dyn({"mountPath": dyn(m.mountPath), "name": dyn(m.name), "readOnly": dyn(true), "subPath": dyn(has(m.subPath) ? m.subPath : '')})))}},
            JSONPatch{op: "add", path: "/metadata/annotations/" + jsonpatch.escapeKey("kraftside.io/injected"), value: "0.7.0"}
          ] +
          variables.user.map(u, JSONPatch{op: "add", path: variables.place + "/securityContext/runAsUser", value: u}) +
          (has(variables.broker.securityContext) && has(variables.broker.securityContext.seLinuxOptions) ? [JSONPatch{op: "add", path: variables.place + "/securityContext/seLinuxOptions", value: variables.broker.securityContext.seLinuxOptions}] : []) +
          (has(object.spec.hostNetwork) && object.spec.hostNetwork ? [JSONPatch{op: "remove", path: variables.place + "/ports"}] : []) +
          (variables.diskIsLimited ? [JSONPatch{op: "add", path: variables.place + "/resources/limits/ephemeral-storage", value: "1024Mi"}] : []) +
          (variables.noCPURequest ? [JSONPatch{op: "add", path: variables.place + "/resources/requests/cpu", value: "0"}] : []) +
          (variables.bestEffort ? ['requests/cpu', 'requests/memory', 'limits/cpu', 'limits/memory'].map(r, JSONPatch{op: "remove", path: variables.place + "/resources/" + r}) + [JSONPatch{op: "add", path: variables.place + "/env/0", value: {"name": dyn("SIDECAR_MEMORY_LIMIT"), "value": dyn("384MiB")}}] : []) +
          (variables.sharesResources ? ['cpu', 'memory'].map(r, JSONPatch{op: "add", path: variables.place + "/resources/requests/" + r, value: "0"}) : [])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: ks-kraftside.kafka.kraftside.io
  labels:
    app.kubernetes.io/name: kraftside
    app.kubernetes.io/instance: ks
    app.kubernetes.io/version: "0.7.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: kraftside-0.7.0
spec:
  policyName: ks-kraftside.kafka.kraftside.io
