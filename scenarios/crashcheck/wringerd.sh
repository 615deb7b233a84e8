#!/bin/sh
# Our own server keeps every SET that it has answered. $WRINGERD is the program.
# package: redis-tools
# result: safe
# portable: safe
server=${WRINGERD:-$WRINGER_FROM/build/release/engine/server/daemon/wringerd}
start() {
  # Without namespaces, this is the network of the machine.
  if redis-cli ping > /dev/null 2>&1; then
    echo "another server uses port 6379"
    exit 1
  fi
  "$server" run --data data "$@" > ../log 2>&1 &
  process=$!
  for _ in $(seq 300); do
    [ "$(redis-cli ping 2> /dev/null)" = PONG ] && return
    kill -0 $process 2> /dev/null || break
    sleep 0.02
  done
  echo "wringerd does not start: $(tail -n 1 ../log)"
  exit 1
}
stop() { kill $process; wait $process; }
case $1 in
setup) start --create; redis-cli set k0 0; stop ;;
run)
  start
  for i in 1 2 3 4; do
    [ "$(redis-cli set k$i $i)" = OK ] && echo k$i >> "$WRINGER_ACKS"
  done
  stop ;;
verify)
  start
  while read -r key; do
    [ "$(redis-cli exists "$key")" = 1 ] || { echo "an acknowledged key is lost"; exit 1; }
  done < "$WRINGER_ACKS" ;;
esac
