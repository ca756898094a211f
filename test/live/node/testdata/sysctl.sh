# shellcheck shell=bash
# Each node sources this in its state directory, after it has mounted /proc.
#
# Only the network namespace's own kernel settings stay writable. The kubelet insists on three others, and gets files
# that already have its values.
mount --bind /proc/sys/net /proc/sys/net
mount --rbind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
for setting in kernel/panic=10 kernel/panic_on_oops=1 vm/overcommit_memory=1; do
  file=$(mktemp -p .)
  echo "${setting#*=}" >"$file"
  mount --bind -o ro "$file" "/proc/sys/${setting%=*}"
done
