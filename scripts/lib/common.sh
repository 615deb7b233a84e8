# What the entry points share: installing packages, configuring and building.
#
# Sourced by POSIX sh with `root` set to the top of the tree. All messages go
# to stderr, so that only the calling script writes to stdout. A function that
# cannot do its work prints why and what to do, and ends the script with exit
# code 5 ("the tool itself failed").
# shellcheck shell=sh

: "${root:?}"
exit_tool_failed=5
conda_env=$root/build/env
micromamba_help="micromamba is one file, and needs no root: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
# PATH without the conda environment, for the programs of the user.
# shellcheck disable=SC2034 # the calling scripts read it
user_path=$PATH

# Debian does not put it on PATH; without it sanitizers print addresses and no
# lines.
ASAN_SYMBOLIZER_PATH=/usr/lib/llvm-22/bin/llvm-symbolizer
export ASAN_SYMBOLIZER_PATH

say() { printf 'wringer: %s\n' "$*" >&2; }

die() {
  say "$1"
  shift
  for line; do printf '         %s\n' "$line" >&2; done
  exit "$exit_tool_failed"
}

# The last lines of a log that a person should see.
show_log() { tail -n "${2:-25}" "$1" | sed 's/^/  | /' >&2; }

# Prints the Debian packages of the named groups, in the order of packages.txt.
packages_of() {
  release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release 2>/dev/null) || :
  for group; do
    while read -r package_group package _; do
      case $package in
        *",$release="*) package=${package##*=} ;;
        *) package=${package%%,*} ;;
      esac
      if [ "$package_group" = "$group" ]; then printf '%s ' "$package"; fi
    done < "$root/scripts/lib/packages.txt"
  done
}

# Prints those of the named packages that are not installed.
missing_packages() {
  # dpkg-query fails if it does not know a package. It is then not installed.
  installed=$(dpkg-query -W -f='|${Package} ${db:Status-Status}|' "$@" \
    2>/dev/null) || :
  for package; do
    case $installed in
      *"|$package installed|"*) ;;
      *) printf '%s ' "$package" ;;
    esac
  done
}

# True if the C library is glibc 2.MINOR or later.
has_glibc() {
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) && glibc=${glibc#glibc 2.} &&
    [ "${glibc%%[!0-9]*}" -ge "$1" ]
}

# True if apt has the versions of packages.txt: from Debian 12, Ubuntu 24.04 and
# their derivatives on. The version of glibc tells the age of all of them.
apt_is_suitable() { command -v dpkg-query >/dev/null 2>&1 && has_glibc 36; }

# True if this user can install Debian packages. Sets `sudo`, and may ask for
# the password.
can_use_apt() {
  sudo=
  if [ "$(id -u)" -eq 0 ]; then return 0; fi
  sudo=sudo
  command -v sudo >/dev/null 2>&1 && { sudo -n true 2>/dev/null || sudo -v; }
}

# Installs what is missing of the named groups. Sets `installed_something`.
#
# The group `build` comes from apt if it can, and otherwise from conda-forge. So
# does a compiler or CMake that is too old. A tree that has the conda environment
# keeps it. The group `test` is optional, because a test is skipped if its tool
# is missing. All others need apt.
ensure_packages() {
  installed_something=no
  ensure_groups "$@"
  case " $* " in *" build "*) [ -d "$conda_env" ] || use_recent_toolchain ;; esac
}

ensure_groups() {
  if ! [ -d "$conda_env" ] && apt_is_suitable; then
    # shellcheck disable=SC2046 # package names are words
    missing=$(missing_packages $(packages_of "$@"))
    if [ -z "$missing" ]; then return 0; fi
    may_install "apt-get install --no-install-recommends $missing"
    if can_use_apt; then
      # shellcheck disable=SC2086
      install_packages $missing
      installed_something=yes
      return 0
    fi
  fi
  for wanted; do
    if [ "$wanted" = test ]; then continue; fi
    # shellcheck disable=SC2046
    missing=$(missing_packages $(packages_of "$wanted"))
    if [ "$wanted" = build ]; then
      if [ -d "$conda_env" ] || ! apt_is_suitable || [ "$missing" ]; then
        use_conda_env
      fi
    elif [ "$missing" ]; then
      die "this command needs packages of Debian 12 or 13. As root:" \
        "apt-get install --no-install-recommends $missing"
    fi
  done
}

# may_install COMMAND: ends the script if the user wants to install by hand.
may_install() {
  if [ "${WRINGER_NO_INSTALL:-}" ]; then
    die "missing packages, and WRINGER_NO_INSTALL forbids to install them:" "$1"
  fi
}

# Creates the conda environment, or brings it up to date, and puts it on PATH.
use_conda_env() {
  pins=$(sed -En 's/^(build|test) +([^ ]*).*/\2/p' \
    "$root/scripts/lib/conda-packages.txt")
  if [ "$pins" != "$(cat "$conda_env/.pins" 2>/dev/null)" ]; then
    # shellcheck disable=SC2086
    create_conda_env $pins
    echo "$pins" >"$conda_env/.pins"
    installed_something=yes
  fi
  PATH=$conda_env/bin:$PATH
}

# True if micromamba, mamba or conda is installed. Sets `conda` to it.
find_conda() {
  # A shell that has activated one of them has a function of that name, which
  # scripts do not inherit, and its path in a variable.
  for conda in micromamba mamba conda "${MAMBA_EXE:-}" "${CONDA_EXE:-}"; do
    if command -v "$conda" >/dev/null 2>&1; then return 0; fi
  done
  return 1
}

# The version of a package in conda-packages.txt.
pinned_version() {
  sed -n "s/^[a-z]*  *$1=\([^ ]*\).*/\1/p" "$root/scripts/lib/conda-packages.txt"
}

# install_conda_tool PACKAGE PROGRAM: installs a package of conda-packages.txt into
# an environment of its own, unless that exists. Sets `prefix` to the environment.
install_conda_tool() {
  version=$(pinned_version "$1")
  prefix=$root/build/tools/$1-$version
  if [ -x "$prefix/bin/$2" ]; then return 0; fi
  find_conda || die "this command needs $2 $version or later, or micromamba, mamba or conda to install it." \
    "$micromamba_help"
  say "installing $2 $version from conda-forge into ${prefix#"$root"/}"
  set -- create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$1=$version"
  may_install "$conda $*"
  if ! "$conda" "$@" >&2; then
    rm -rf "$prefix"
    die "$conda could not create the environment; its messages are above."
  fi
}

# use_conda_tool NAME: puts a program of the group `tool` of conda-packages.txt
# on PATH, unless it is there already.
use_conda_tool() {
  if command -v "$1" >/dev/null 2>&1; then return 0; fi
  install_conda_tool "$1" "$1"
  PATH=$prefix/bin:$PATH
}

# is_at_least MINIMUM VERSION: compares versions such as 4.4 and 4.10.1.
is_at_least() { printf '%s\n' "$1" "$2" | sort -C -V; }

gxx_version() { g++ -dumpfullversion 2>/dev/null; }
cmake_version() { cmake --version 2>/dev/null | sed -n 's/^cmake version //p'; }

# wrap_program NAME [OPTIONS]: puts the program NAME of the environment `prefix` on
# PATH. The environment's other programs must not hide those of the system.
wrap_program() {
  wrapper=$prefix/wrappers/$1
  text=$(printf '#!/bin/sh\nexec "%s" %s "$@"' "$prefix/bin/$1" "${2:-}")
  if [ "$text" != "$(cat "$wrapper" 2>/dev/null)" ]; then
    mkdir -p "$prefix/wrappers"
    printf '%s\n' "$text" >"$wrapper"
    chmod +x "$wrapper"
  fi
  case $PATH in "$prefix/wrappers":*) ;; *) PATH=$prefix/wrappers:$PATH ;; esac
}

# Replaces g++ and CMake by those of conda-forge if they are older than their pins.
use_recent_toolchain() {
  if ! is_at_least "$(pinned_version gxx)" "$(gxx_version)"; then
    install_conda_tool gxx g++
    # All libraries must be those of the system: glibc, and also zlib and zstd,
    # which come with this compiler and would be found first.
    rm -f "$prefix"/lib/libz* "$prefix"/include/z*.h
    for program in g++ c++ gcc cc; do wrap_program $program --sysroot=/; done
  fi
  if ! is_at_least "$(pinned_version cmake)" "$(cmake_version)"; then
    install_conda_tool cmake cmake
    for program in cmake ctest; do wrap_program $program; done
  fi
}

create_conda_env() {
  if [ "$(uname -sm)" != "Linux x86_64" ] || ! has_glibc 34; then
    die "without apt, Wringer builds only on x86-64 Linux with glibc 2.34 or later." \
      "This is $(uname -sm) with $(getconf GNU_LIBC_VERSION 2>/dev/null || echo no glibc)." \
      "Use a container or a virtual machine with Debian 12 or later, as root."
  fi
  if ! find_conda; then
    die "the compiler and the libraries need either micromamba, mamba or conda," \
      "or GCC 16, CMake 4.4 and root on Debian 12, Ubuntu 24.04 or later." "$micromamba_help"
  fi
  set -- create --yes --prefix "$conda_env" --override-channels --channel conda-forge "$@"
  may_install "$conda $*"
  say "installing the compiler and the libraries from conda-forge into build/env" \
    "(300 MB to download; log: build/env.log)"
  mkdir -p "$root/build"
  # What other compilers have built does not fit these libraries.
  rm -rf "$conda_env" "$root/build/release" "$root/build/debug"
  if ! "$conda" "$@" >"$root/build/env.log" 2>&1; then
    rm -rf "$conda_env"
    show_log "$root/build/env.log" 12
    die "$conda could not create the environment. To see it yourself:" "$conda $*"
  fi
}

# REQUIRES: can_use_apt.
install_packages() {
  command="apt-get install --no-install-recommends $*"
  log=$root/build/apt.log
  mkdir -p "$root/build"
  say "installing $# missing Debian packages with apt (log: build/apt.log): $*"
  # Go on if the update fails, because the present package lists may be enough.
  # shellcheck disable=SC2086 # an empty $sudo is no word
  if ! $sudo apt-get -q update >"$log" 2>&1; then
    say "apt-get update failed; trying with the package lists at hand"
  fi
  # --no-remove: never remove what the owner of the machine installed, e.g.
  # another version of Boost, whose -dev packages conflict.
  # shellcheck disable=SC2086
  if ! $sudo env DEBIAN_FRONTEND=noninteractive apt-get -q -y \
    -o DPkg::Lock::Timeout=300 install --no-install-recommends --no-remove \
    "$@" >>"$log" 2>&1; then
    show_log "$log" 12
    die "apt could not install everything. To see it, and to decide yourself:" \
      "${sudo:+$sudo }$command"
  fi
}

# One builder at a time in this tree. Holds the lock until `unlock_tree`.
lock_tree() {
  mkdir -p "$root/build"
  exec 9>"$root/build/.lock"
  if ! flock -n 9; then
    say "another build runs in this tree; waiting for it"
    flock 9
  fi
}
unlock_tree() { exec 9>&-; }

# configure PRESET BINARY_DIR [cmake options]: does nothing when the tree was
# configured since the presets or the packages last changed; ninja itself runs
# cmake again when a CMakeLists.txt changed.
configure() {
  preset=$1
  dir=$2
  shift 2
  stamp=$dir/.configured
  if [ -e "$dir/CMakeCache.txt" ] &&
    ! grep -qxF "CMAKE_HOME_DIRECTORY:INTERNAL=$root" "$dir/CMakeCache.txt"; then
    say "${dir#"$root"/} was made for another checkout; starting it afresh"
    rm -rf "$dir"
  fi
  # If the compiler changes, CMake drops its cache, and with it the preset.
  compiler="$(command -v g++) $(gxx_version)" || :
  if [ -e "$stamp" ] && [ "$compiler" != "$(cat "$stamp")" ]; then
    say "${dir#"$root"/} was made with another compiler; starting it afresh"
    rm -rf "$dir"
  fi
  # shellcheck disable=SC3013 # -nt is in POSIX since 2024
  if [ -e "$stamp" ] && [ -e "$dir/build.ninja" ] &&
    [ "$installed_something" = no ] &&
    ! [ "$root/CMakePresets.json" -nt "$stamp" ]; then
    return 0
  fi
  if [ -d "$conda_env" ]; then
    set -- --toolchain "$root/scripts/cmake/conda.cmake" "$@"
  fi
  mkdir -p "$dir"
  say "configuring preset $preset in ${dir#"$root"/}"
  if ! (cd "$root" && cmake --preset "$preset" -B "$dir" "$@") \
    >"$dir/configure.log" 2>&1; then
    show_log "$dir/configure.log"
    die "cmake could not configure preset $preset; its output is above and in" \
      "${dir#"$root"/}/configure.log"
  fi
  echo "$compiler" >"$stamp"
}

# How many compilers to run at once: one for each core, but at most one for
# each 1.25 GiB of memory.
build_jobs() {
  cores=$(getconf _NPROCESSORS_ONLN 2>/dev/null) || cores=2
  kib=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB/\1/p' /proc/meminfo) || kib=
  fit=$((${kib:-4194304} / 1310720))
  if [ "$fit" -lt "$cores" ]; then cores=$fit; fi
  if [ "$cores" -lt 1 ]; then cores=1; fi
  echo "$cores"
}

# build_targets BINARY_DIR TARGET...: silent when there is nothing to do.
build_targets() {
  dir=$1
  shift
  case $(ninja -C "$dir" -n "$@" 2>&1) in
    *"ninja: no work to do.") return 0 ;;
    # A file that cmake has found by a pattern was deleted since.
    *"no known rule to make it"*) cmake "$dir" >"$dir/configure.log" 2>&1 || : ;;
  esac
  say "building $* in ${dir#"$root"/} (the first time takes minutes)"
  NINJA_STATUS=${NINJA_STATUS:-'[%f/%t, %e s] '}
  export NINJA_STATUS
  if ! ninja -C "$dir" -j "$(build_jobs)" "$@" >&2; then
    die "the build failed; the compiler's messages are above." \
      "To try again by hand: ninja -C ${dir#"$root"/} $*"
  fi
}

# True if npm is installed, with the Node.js that our package.json files require.
has_node() {
  command -v npm >/dev/null 2>&1 && is_at_least v26 "$(node --version)"
}

# npm_packages FOLDER: installs what its lock file names, if that changed since.
npm_packages() {
  # shellcheck disable=SC3013 # -nt is in POSIX since 2024
  if [ "$1/node_modules/.package-lock.json" -nt "$1/package-lock.json" ]; then
    return 0
  fi
  say "installing what $1/package-lock.json names"
  (cd "$1" && npm ci --silent >&2)
  touch "$1/node_modules/.package-lock.json"
}

# The page of the playground needs the same packages as the page of reports.
link_page_packages() {
  npm_packages "$root/reports/viewer"
  rm -rf "$root/sim/playground/page/node_modules"
  ln -s ../../../reports/viewer/node_modules \
    "$root/sim/playground/page/node_modules"
}

# copy_documents DIRECTORY: copies the manual, the design notes and the examples.
# They keep their paths, so that the links between them work. It leaves out what
# running an example creates.
copy_documents() {
  mkdir -p "$1"
  (
    cd "$root" || exit
    find ./*.md engine reports sim tests/bench -name node_modules -prune -o \
      -name '*.md' -exec cp --parents -t "$1" {} + &&
      find docs scenarios scripts/ci \
        \( -name __pycache__ -o -name results -o -path '*/shop/images' \) -prune -o \
        ! -type d -exec cp --parents --no-dereference -t "$1" {} +
  )
}
