# Wringer in continuous integration, by the repository's own scripts.
#
#   pull request, push   every test; is this build fit to judge; three minutes of
#                        the seeds that belong to the commit. Fails on what the
#                        last push to the main branch did not show.
#   every night          four hours of seeds nobody has tried, with the tuned build
#
# Exit codes of `wringer sweep`: 1 a finding, 3 not deterministic, 4 nothing
# proven, 5 the tool failed, 6 a fault without effect or a mark never reached.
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
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"

      - name: Compiler cache
        uses: actions/cache@v4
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

      # What failed before this change, if the main branch ever swept.
      - name: Baseline
        uses: actions/cache/restore@v4
        with:
          path: .wringer/baseline
          key: wringer-baseline-${{ github.sha }}
          restore-keys: wringer-baseline-

      - name: Sweep
        env:
          DURATION: ${{ github.event_name == 'schedule' && '4h' ||
            inputs.duration || '3min' }}
          EVENT: ${{ github.event_name }}
        run: |
          baseline=.wringer/baseline/findings.json
          # A second attempt of a push restores the findings of the first one.
          # It must use the same baseline as the first one, or it would pass.
          if [ "$EVENT" = push ] && [ -e .wringer/baseline/commit ] &&
             [ "$(cat .wringer/baseline/commit)" = "$(git rev-parse HEAD)" ]; then
            baseline=.wringer/baseline/before.json
          fi
          set --
          if [ -e "$baseline" ]; then
            set -- --baseline "$baseline"
          fi
          if [ "$EVENT" = schedule ]; then
            now=$(date +%s)
            set -- --seeds "${now}000000..${now}999999" "$@"
            tool=scripts/wringer-tuned
          else
            set -- --seeds-from commit "$@"
            tool=scripts/wringer
          fi
          # The scenarios in programs/ need servers that are not installed here.
          scenarios=$(ls -d scenarios/* | grep -v -e '/programs$' -e '\.md$')
          "$tool" sweep $scenarios \
            --for "$DURATION" --github --junit junit.xml "$@"

      - name: Keep this as the next baseline
        if: always() && github.event_name == 'push'
        run: |
          mkdir -p .wringer/baseline
          if [ -e results/latest/findings.json ]; then
            if [ -e .wringer/baseline/findings.json ]; then
              mv .wringer/baseline/findings.json .wringer/baseline/before.json
            fi
            cp results/latest/findings.json .wringer/baseline/
            git rev-parse HEAD > .wringer/baseline/commit
          fi
      - name: Save the baseline
        if: always() && github.event_name == 'push'
        uses: actions/cache/save@v4
        with:
          path: .wringer/baseline
          key: wringer-baseline-${{ github.sha }}

      - name: Keep what was found
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: wringer-findings
          path: |
            results/*/findings/
            results/*/findings.json
            results/*/summary.json
            results/*/summary.md
            results/*/invocation.json
          if-no-files-found: ignore
      - name: Keep the verdict per scenario
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: wringer-junit
          path: junit.xml
          if-no-files-found: ignore
