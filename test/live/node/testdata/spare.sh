#!/usr/bin/env bash
# Usage: spare.sh: adds the node "spare" to the cluster of node.sh. It must be the first process of new mount and PID namespaces, so
# that killing it ends the kubelet and all of its pods, as a power failure does. It shares the first node's network.
set -euo pipefail
[ $$ = 1 ] || { echo "spare.sh must be the first process of a PID namespace" >&2; exit 1; }
workdir=$PWD
mkdir "$NODE_DIR/spare"
cd "$NODE_DIR/spare"
mount --make-rshared /
mkdir -p root/run/runtime root/var/lib root/var/log cni
mount --rbind /run/runtime root/run/runtime
for dir in /run /var/lib /var/log; do mount --rbind "root$dir" "$dir"; done
source "$workdir/testdata/sysctl.sh"

sed 's|"subnet"|"rangeStart": "10.244.0.200", &|' ../cni/bridge.conflist >cni/bridge.conflist
sed "s|$NODE_DIR/cni|$PWD/cni|" ../containerd.toml >containerd.toml
# The first kubelet owns the cgroups of the QoS classes, and would remove those of pods that it does not know.
cat ../kubelet.yaml - >kubelet.yaml <<END
port: 10260
healthzPort: 0
cgroupsPerQOS: false
enforceNodeAllocatable: []
registerWithTaints: [{key: spare, effect: NoSchedule}]
END
containerd --config containerd.toml >"$NODE_LOGS/spare-containerd.log" 2>&1 &
until ctr version >/dev/null 2>&1; do sleep 1; done
for image in "$NODE_IMAGES"/[012].tar; do ctr -n k8s.io images import "$image"; done # the consumers and the pause image
kubelet --config kubelet.yaml --kubeconfig ../kubeconfig --hostname-override spare --node-ip 10.244.0.1 >"$NODE_LOGS/spare-kubelet.log" 2>&1 &
wait
