#!/bin/sh
# dpkg replaces a package by its next version. After a power loss, `dpkg
# --configure -a` and a second try must end with the new version.
# Images for containers often set force-unsafe-io, which skips syncs.
# package: dpkg
# result: safe
# portable: fails
dpkg_here() {
  PATH=$PATH:/usr/sbin:/sbin dpkg --instdir="$PWD/root" --admindir="$PWD/admin" --force-not-root \
    --no-force-unsafe-io --log=/dev/null "$@"
}
installed() { [ "$(cat root/usr/share/hello/text 2> /dev/null)" = "version $1" ]; }
case $1 in
setup)
  mkdir -p root admin/updates admin/info
  touch admin/status admin/available
  for version in 1 2; do
    mkdir -p "hello$version/DEBIAN" "hello$version/usr/share/hello"
    printf 'Package: hello\nVersion: %s\nArchitecture: all\nMaintainer: me <me@example.org>\nDescription: test\n' \
      $version > "hello$version/DEBIAN/control"
    echo "version $version" > "hello$version/usr/share/hello/text"
    dpkg-deb --root-owner-group -b "hello$version" "hello$version.deb" > /dev/null
  done
  dpkg_here -i hello1.deb > /dev/null ;;
run) dpkg_here -i hello2.deb > /dev/null ;;
verify)
  [ ! -s "$WRINGER_ACKS" ] || installed 2 || { echo "the new version is lost"; exit 1; }
  dpkg_here --configure -a > /dev/null 2>&1 # a half-installed package must be installed again
  dpkg_here -i hello2.deb > /dev/null || exit 1
  installed 2 || { echo "dpkg cannot install the new version any more"; exit 1; } ;;
esac
