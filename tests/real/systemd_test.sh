#!/usr/bin/env bash
# What a real systemd does with the units of the package. scripts/checks/package-test
# runs this on a machine that it has booted for it.
#
#   systemd_test.sh PACKAGE DEPLOYMENT
set -euo pipefail
package=$1
deployment=$2
work=$(mktemp -d)

say() { printf '%s\n' "$*"; }
# expect TEXT COMMAND...: fails if the command does not print the text within a
# minute.
expect() {
  local text=$1 got=
  shift
  for _ in $(seq 600); do
    got=$("$@" 2>&1) || true
    [ "$got" != "$text" ] || return 0
    sleep 0.1
  done
  say "\`$*\` does not print \"$text\", but: $got"
  systemctl --no-pager status 'wringerd*' || true
  exit 1
}
pid_of() { systemctl show --property=MainPID --value "$1"; }
# Kills the process of a unit, and waits for the next one.
kill_unit() {
  local before
  before=$(pid_of "$1")
  kill -9 "$before"
  for _ in $(seq 600); do
    case $(pid_of "$1") in 0 | "$before") sleep 0.1 ;; *) return 0 ;; esac
  done
  say "systemd does not start $1 again"
  systemctl --no-pager status "$1" || true
  exit 1
}

# ---- one node ----

dpkg -i "$package" > "$work/dpkg"
expect inactive systemctl is-active wringerd
systemctl enable --now wringerd
expect OK redis-cli SET k v
# More often than systemd starts other services within a short time.
for _ in $(seq 7); do kill_unit wringerd; done
expect v redis-cli GET k
say "a node that was killed is started again, with its data"

sed -i '/^users/d' /var/lib/wringer/node.toml
sed -i '1i users = "ann:read:secret"' /var/lib/wringer/node.toml
systemctl reload wringerd
expect v redis-cli --no-auth-warning --user ann --pass secret GET k
say "it takes over changed settings"

# The same package with a higher version.
dpkg-deb -R "$package" "$work/next"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
dpkg-deb -Znone --build "$work/next" "$work/next.deb" > "$work/dpkg"
before=$(pid_of wringerd)
dpkg -i "$work/next.deb" > "$work/dpkg"
expect v redis-cli GET k
[ "$(pid_of wringerd)" != "$before" ]
say "an upgrade of the package restarts it"

systemctl stop wringerd
expect success systemctl show --property=Result --value wringerd
expect inactive systemctl is-active wringerd
systemctl start wringerd
expect v redis-cli GET k
say "it stops and starts"

# ---- nodes of `wringer deploy` ----

deploy() { wringer deploy "$1" "$deployment" --set deployment.systemd=true; }
unit=wringerd@tmp-wringer-three
deploy up
expect OK redis-cli -p 6401 SET k v
kill_unit $unit-n1
expect v redis-cli -p 6401 GET k
deploy restart
expect v redis-cli -p 6402 GET k
expect enabled systemctl is-enabled $unit-n3
say "wringer deploy starts and restarts services"

# A node that cannot start says why, and starts as soon as it can.
systemctl stop $unit-n3
redis-server --port 6403 --save '' > /dev/null &
blocker=$!
systemctl start $unit-n3
why() { deploy status | grep -o "n3 .*listen on 127.0.0.1:6403: [A-Za-z ]*"; }
expect "n3    down       last log line: wringerd: listen on 127.0.0.1:6403: \
Address already in use" why
kill $blocker
expect v redis-cli -p 6403 GET k
say "a node starts as soon as its port is free"

deploy down
expect inactive systemctl is-active $unit-n3
expect disabled systemctl is-enabled $unit-n3
deploy up
say "wringer deploy starts, restarts and stops services"

# ---- removed ----

dpkg --purge wringer > "$work/dpkg"
[ -z "$(pgrep wringerd)" ]
[ -e /var/lib/wringer/node.toml ]
[ -z "$(find /etc/systemd -name 'wringerd*')" ]
say "the package is removed, and the data stay"
