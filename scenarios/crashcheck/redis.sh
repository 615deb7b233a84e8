#!/bin/sh
# Redis with `appendfsync always` keeps every SET that it has answered. But ext4
# may leave zeros at the end of its log, and Redis then does not start.
# package: redis-server redis-tools
# result: fails, Redis does not start
# portable: fails
start() {
  redis-server --appendonly yes --appendfsync "${FSYNC:-always}" --save "" --dir . > /dev/null &
  for _ in $(seq 200); do
    [ "$(redis-cli ping 2> /dev/null)" = PONG ] && return
    kill -0 $! 2> /dev/null || break
    sleep 0.02
  done
  echo "Redis does not start"
  exit 1
}
stop() { redis-cli shutdown nosave; wait; }
case $1 in
setup) start; redis-cli set k0 0; stop ;;
run)
  start
  for i in 1 2 3 4; do
    [ "$(redis-cli set k$i $i)" = OK ] && echo k$i >> "$WRINGER_ACKS"
    [ "$i$REWRITE" = 2yes ] && redis-cli bgrewriteaof > /dev/null
  done
  while redis-cli info persistence | grep -q "aof_rewrite_in_progress:1"; do sleep 0.02; done
  stop ;;
verify)
  start
  while read -r key; do
    [ "$(redis-cli exists "$key")" = 1 ] || { echo "an acknowledged key is lost"; exit 1; }
  done < "$WRINGER_ACKS" ;;
esac
