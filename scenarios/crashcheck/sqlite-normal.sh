#!/bin/sh
# SQLite with its log and synchronous=NORMAL may lose the last transactions. This
# is documented.
# package: sqlite3
# result: fails, a transaction is lost
# portable: fails
case $1 in
setup) sqlite3 data.db "PRAGMA journal_mode=WAL; CREATE TABLE t (n INTEGER PRIMARY KEY, v TEXT);" ;;
run)
  { echo "PRAGMA synchronous=NORMAL;"
    for i in 1 2 3 4; do
      echo "INSERT INTO t VALUES ($i, hex(zeroblob(2000)));"
      echo ".shell echo $i >> \$WRINGER_ACKS"
    done; } | sqlite3 data.db ;;
verify)
  [ "$(sqlite3 data.db 'PRAGMA integrity_check')" = ok ] || { echo "damaged"; exit 1; }
  rows=$(sqlite3 data.db 'SELECT count(*) FROM t')
  acknowledged=$(wc -l < "$WRINGER_ACKS")
  [ "$rows" -ge "$acknowledged" ] || { echo "a transaction is lost"; exit 1; } ;;
esac
