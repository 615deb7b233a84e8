#!/bin/sh
# nano truncates the old text before it writes the new one.
# package: nano expect
# result: fails, ending nano at the wrong moment is enough
# portable: fails
case $1 in
setup) seq 500 > text ;;
run)
  TERM=xterm expect -c '
    spawn nano text
    expect "Exit"
    send "new line\r"
    send "\x0f"
    expect "Write"
    send "\r"
    expect "Wrote"
    send "\x18"
    expect eof' > /dev/null ;;
verify)
  [ "$(wc -l < text)" -ge 500 ] || { echo "the text has $(wc -l < text) lines"; exit 1; } ;;
esac
