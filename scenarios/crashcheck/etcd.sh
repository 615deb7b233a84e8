#!/bin/sh
# etcd keeps every put that it has answered.
# package: etcd-server etcd-client
# result: safe
# portable: safe
export ETCDCTL_API=3 ETCD_UNSUPPORTED_ARCH=arm64
start() {
  etcd --data-dir data > /dev/null 2>&1 &
  server=$!
  for _ in $(seq 200); do
    etcdctl endpoint health > /dev/null 2>&1 && return
    sleep 0.05
  done
  echo "etcd does not start"
  exit 1
}
case $1 in
setup) start; etcdctl put k0 0; kill $server; wait $server ;;
run)
  start
  for i in 1 2 3 4; do etcdctl put k$i $i > /dev/null && echo k$i >> "$WRINGER_ACKS"; done
  kill $server
  wait $server ;;
verify)
  start
  while read -r key; do
    [ -n "$(etcdctl get "$key")" ] || { echo "an acknowledged key is lost"; exit 1; }
  done < "$WRINGER_ACKS" ;;
esac
exit 0
