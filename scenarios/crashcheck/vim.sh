#!/bin/sh
# vim writes a text again. What a power loss takes away, `vim -r` has.
# package: vim expect
# result: safe
# portable: fails
whole() {
  [ -f "$1" ] && [ "$(wc -l < "$1")" -ge 500 ] && { [ ! -s "$WRINGER_ACKS" ] || grep -q "new line" "$1"; }
}
case $1 in
setup) seq 500 > text ;;
run)
  TERM=xterm expect -c '
    spawn vim -u NONE -i NONE text
    expect "1,1"
    send "onew line\x1b:w\r"
    expect "written"
    send ":q\r"
    expect eof' > /dev/null ;;
verify)
  whole text && exit 0
  vim -u NONE -i NONE -e -s -r text -c 'w! recovered' -c q < /dev/null > /dev/null 2>&1
  whole recovered || { echo "the text is lost, and vim -r does not restore it"; exit 1; } ;;
esac
