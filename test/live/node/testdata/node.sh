#!/usr/bin/env bash
# Usage: node.sh COMMAND...: starts a one-node Kubernetes cluster, and runs the command in it. It must be the first
# process of new mount, network, PID, UTS, IPC and cgroup namespaces. NODE_DIR is an empty state directory, NODE_LOGS is
# for the daemons' logs, and NODE_CONDA and NODE_DEBIAN hold the unpacked packages.
set -euo pipefail
[ $$ = 1 ] || { echo "node.sh must be the first process of a PID namespace" >&2; exit 1; }
workdir=$PWD
cd "$NODE_DIR"
address=10.244.0.1 services=10.96.0.0/24

# The kubelet needs shared mounts. They are private first, so that nothing propagates to the machine.
mount --make-rprivate /
mount --make-rshared /
hostname node

# The daemons have fixed paths in these directories.
for dir in /run /var/lib /var/log; do
  mkdir -p "root$dir"
  mount --bind "root$dir" "$dir"
done

# The consumers' pods mount these. Their manifests are recorded, so the paths must not depend on the machine.
mkdir -p /run/runtime/{python,packages,java,jars}
mount --bind "$NODE_JAVA" /run/runtime/java
mount --bind "$NODE_JARS" /run/runtime/jars
mount --bind "$NODE_PYTHON" /run/runtime/python
mount --bind "$NODE_PACKAGES" /run/runtime/packages

# Mounting the cgroups again makes this namespace's cgroup look like the root.
hierarchies=$(awk '$3 == "cgroup" { print $2, $4 }' /proc/mounts)
umount --recursive /sys/fs/cgroup
mount -t sysfs -o ro sysfs /sys
if [ -n "$hierarchies" ]; then
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r dir options; do
    mkdir "$dir"
    mount -t cgroup -o "$options" cgroup "$dir"
  done <<<"$hierarchies"
else
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  mkdir /sys/fs/cgroup/init # a cgroup that delegates controllers cannot hold processes
  echo 1 >/sys/fs/cgroup/init/cgroup.procs
  sed 's/[a-z_]\+/+&/g' </sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
fi

source "$workdir/testdata/sysctl.sh"

# One bridge carries the node's address and the pods. There is no default route.
ip link set lo up
ip link add cni0 address 02:00:00:00:00:01 type bridge
ip address add $address/24 dev cni0
ip link set cni0 up
ip route add $services dev cni0
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
echo "nameserver $address" >resolv.conf
mount --bind resolv.conf /etc/resolv.conf

# Debian's packages are unpacked rather than installed, so that they start no service.
mkdir bin cni
for name in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do
  ln -s "$NODE_DEBIAN/usr/sbin/xtables-nft-multi" "bin/$name"
done
libraries=$(echo "$NODE_DEBIAN"/usr/lib/*-linux-gnu)
export LD_LIBRARY_PATH=$libraries XTABLES_LIBDIR=$libraries/xtables
export PATH=$PWD/bin:$NODE_DEBIAN/usr/bin:$NODE_DEBIAN/usr/sbin:$PATH:$NODE_CONDA/bin
for name in kubectl helm; do ln -s "$NODE_CONDA/bin/$name" bin; done
export KUBECONFIG=$PWD/kubeconfig HOME=$PWD XDG_CONFIG_HOME=$PWD/config
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout node.key -out node.crt -subj /CN=node \
  -addext "subjectAltName=IP:$address" 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
echo "viewer-$token,viewer,viewer" >>tokens.csv
echo "tenant-$token,tenant,tenant" >>tokens.csv
printf 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata, users: [viewer, tenant]}]\n' >audit.yaml
cat >kubeconfig <<END
{apiVersion: v1, kind: Config, current-context: node,
 users: [{name: admin, user: {token: "$token"}}, {name: viewer, user: {token: "viewer-$token"}}, {name: tenant, user: {token: "tenant-$token"}}],
 clusters: [{name: node, cluster: {server: "https://$address:6443", certificate-authority: $PWD/node.crt}}],
 contexts: [{name: node, context: {cluster: node, user: admin, namespace: default}}, {name: viewer, context: {cluster: node, user: viewer}},
  {name: tenant, context: {cluster: node, user: tenant, namespace: shop}}]}
END
cat >cni/bridge.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "routes": [{"dst": "$services", "gw": "$address"}]}}]}
END
cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.internal.v1.tracing"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/base:1"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {bin_dir = "$NODE_CONDA/lib/cni", conf_dir = "$PWD/cni"}
END
# Eviction and image garbage collection are off, because the disk is shared and the images cannot be pulled again.
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
evictionHard: {memory.available: 0%, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
resolvConf: ""
clusterDNS: [$address]
clusterDomain: cluster.local
volumePluginDir: $PWD/plugins
makeIPTablesUtilChains: false
END
cat >Corefile <<END
cluster.local {
  bind $address
  kubernetes cluster.local {
    kubeconfig $PWD/kubeconfig node
    ttl 1
  }
}
END

start() { "$@" >"$NODE_LOGS/$1.log" 2>&1 & }
retry() {
  for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return; sleep 1; done
  "$@"
}
start etcd --data-dir etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
start containerd --config containerd.toml
# Kubernetes 1.34 has MutatingAdmissionPolicy as a beta API. This etcd is too old for WatchList.
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $address --advertise-address $address \
  --tls-cert-file node.crt --tls-private-key-file node.key --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-issuer node --service-account-key-file node.crt --service-account-signing-key-file node.key \
  --service-cluster-ip-range $services --kubelet-preferred-address-types InternalIP \
  --audit-policy-file audit.yaml --audit-log-path "$NODE_LOGS/audit.log" \
  --feature-gates MutatingAdmissionPolicy=true,WatchList=false --runtime-config admissionregistration.k8s.io/v1beta1=true
for image in "$NODE_IMAGES"/*.tar; do retry ctr -n k8s.io images import "$image"; done
retry kubectl get --raw /readyz
start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file node.crt \
  --service-account-private-key-file node.key --node-monitor-grace-period "$NODE_GRACE" --flex-volume-plugin-dir "$PWD/plugins"
start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
start kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $address
retry kubectl wait --for condition=Ready node/node
start kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --oom-score-adj 0 --conntrack-max-per-core 0 \
  --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
start coredns -conf Corefile
retry kubectl get serviceaccount default

# The shell stays, to reap orphans.
cd "$workdir"
status=0
"$@" || status=$?
cp -r /var/log/pods "$NODE_LOGS" || true
exit $status
