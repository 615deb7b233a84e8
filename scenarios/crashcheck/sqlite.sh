#!/bin/sh
# SQLite with its log and synchronous=FULL keeps every transaction.
# package: sqlite3
# result: safe
# portable: safe
sql() { sqlite3 data.db "PRAGMA synchronous=FULL; $1"; }
case $1 in
setup) sql "PRAGMA journal_mode=WAL; CREATE TABLE t (n INTEGER PRIMARY KEY, v TEXT);" ;;
run)
  for i in 1 2 3 4; do
    sql "INSERT INTO t VALUES ($i, hex(zeroblob(2000)));" && echo $i >> "$WRINGER_ACKS"
  done ;;
verify)
  [ "$(sqlite3 data.db 'PRAGMA integrity_check')" = ok ] || { echo "damaged"; exit 1; }
  rows=$(sqlite3 data.db 'SELECT count(*) FROM t')
  acknowledged=$(wc -l < "$WRINGER_ACKS")
  [ "$rows" -ge "$acknowledged" ] || { echo "a transaction is lost"; exit 1; } ;;
esac
