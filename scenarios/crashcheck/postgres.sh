#!/bin/sh
# PostgreSQL keeps every commit. But if it ends while it writes postmaster.pid,
# that file is empty, and the server refuses to start.
# package: postgresql-15
# options: --file-system ext4 --states 4 --for 150
# result: fails, only because of the empty file
# portable: fails
bin=/usr/lib/postgresql/15/bin
as_postgres() { # it refuses to run as root
  if [ "$(id -u)" = 0 ]; then setpriv --reuid postgres --regid postgres --clear-groups "$@"; else "$@"; fi
}
start() {
  as_postgres $bin/pg_ctl -D data -o "-c listen_addresses= -k $PWD/data" -w start > /dev/null 2>&1 ||
    { echo "PostgreSQL does not start"; exit 1; }
}
sql() { as_postgres $bin/psql -h "$PWD/data" -d postgres -Atqc "$1"; }
stop() { as_postgres $bin/pg_ctl -D data -w -m fast stop > /dev/null; }
case $1 in
setup)
  mkdir -m 700 data
  [ "$(id -u)" = 0 ] && chown postgres data
  as_postgres $bin/initdb -D data -E UTF8 --locale=C > /dev/null
  start; sql "CREATE TABLE t (n int)"; stop ;;
run)
  start
  for i in 1 2 3 4; do sql "INSERT INTO t VALUES ($i)" && echo $i >> "$WRINGER_ACKS"; done
  stop ;;
verify)
  start
  [ "$(sql 'SELECT count(*) FROM t')" -ge "$(wc -l < "$WRINGER_ACKS")" ] ||
    { echo "a commit is lost"; exit 1; } ;;
esac
