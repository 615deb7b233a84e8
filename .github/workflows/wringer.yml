# Wringer in continuous integration, by the repository's own scripts.
#
#   pull request, push   every test; is this build fit to judge; three minutes of
#                        the seeds that belong to the commit. Any failure fails the
#                        job, unless a committed file declares it as known.
#   every night          four hours of seeds nobody has tried
#
# Exit codes of `wringer sweep`: 1 a finding, 3 not deterministic, 4 nothing
# proven, 5 the tool failed.
name: wringer

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      duration:
        description: Real time to sweep
        default: 10min

permissions:
  contents: read

concurrency:
  group: wringer-${{ github.ref }}-${{ github.event_name }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  CCACHE_DIR: ${{ github.workspace }}/.ccache
  CCACHE_MAXSIZE: 1G
  LANG: C.UTF-8

jobs:
  check:
    runs-on: ubuntu-latest
    container:
      image: debian:bookworm
      # Programs that run as nodes need user namespaces (docs/reference/platforms.md).
      options: --init --cap-add SYS_ADMIN --security-opt seccomp=unconfined
        --security-opt apparmor=unconfined --security-opt systempaths=unconfined
    timeout-minutes: 350
    steps:
      # Before the checkout, so that it is a git checkout and not a copy.
      - name: Install git
        run: |
          apt-get -q update
          apt-get -q -y install --no-install-recommends ca-certificates git zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install micromamba, which installs the compiler and CMake
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      - name: Compiler cache
        uses: actions/cache@v6
        with:
          path: .ccache
          key: ccache-${{ runner.os }}-${{ github.sha }}
          restore-keys: ccache-${{ runner.os }}-

      - name: Tests
        run: scripts/test --all
      - name: No test was skipped for lack of namespaces
        run: build/release/tests/with_guests true

      - name: Doctor
        run: scripts/wringer doctor

      - name: Sweep
        env:
          DURATION: ${{ github.event_name == 'schedule' && '4h' ||
            inputs.duration || '3min' }}
          EVENT: ${{ github.event_name }}
        run: |
          if [ "$EVENT" = schedule ]; then
            now=$(date +%s)
            set -- --seeds "${now}000000..${now}999999"
          else
            set -- --seeds commit
          fi
          # The scenarios in programs/ need servers that are not installed here.
          scenarios=$(find scenarios/* -prune ! -name programs ! -name '*.md')
          # shellcheck disable=SC2086 # the paths are words
          scripts/wringer sweep $scenarios \
            --for "$DURATION" --github --junit junit.xml "$@"

      - name: Keep what was found
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: wringer-findings
          path: |
            results/latest/findings/
            results/latest/report.html
            results/latest/summary.json
            results/latest/summary.md
            results/latest/invocation.json
          if-no-files-found: ignore
      - name: Keep the verdict per scenario
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: wringer-junit
          path: junit.xml
          if-no-files-found: ignore
