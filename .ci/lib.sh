# Definitions that the scripts in this directory share. Source it from the root of the repository.

# suites_at LEVEL...: prints the names of the suites in suites.txt that have one of the levels, in the order of that file.
suites_at() {
  awk -v levels=" $* " '/^\[/ { name = substr($0, 2, length($0) - 2) } $1 == "level:" && index(levels, " " $2 " ") { print name }' .ci/suites.txt
}

# field SUITE KEY: prints the values of a suite's lines with that key.
field() {
  awk -v header="[$1]" -v key="$2: " '/^\[/ { own = $0 == header } own && index($0, key) == 1 { print substr($0, length(key) + 1) }' .ci/suites.txt
}

# command_of SUITE: prints the command that runs a suite.
command_of() {
  case $1 in
    record-*) echo "make record WHAT=${1#record-}" ;;
    *) echo "make live SUITE=$1" ;;
  esac
}

# Kubernetes' generated clients and API server are only linked into the chart tests. They compile much faster unoptimized.
kube_flags=()
for package in client-go/informers client-go/kubernetes client-go/listers apiserver; do
  kube_flags+=("-gcflags=k8s.io/$package/...=-N -l -dwarf=false")
done
