# The checks that are too slow for each push. scripts/checks/nightly runs them locally.
name: nightly

on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  LANG: C.UTF-8

jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        check: [sanitizers, arm64, calibration, claims, coverage, determinism, gallery, headers, included,
                non-unity, overload, playground, questions, swarm, test-times, tidy, wrong-passes]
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
          apt-get -q -y install --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install micromamba, which installs the compiler and CMake
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-node@v7
        with:
          node-version: 26

      - name: Check
        run: scripts/checks/nightly ${{ matrix.check }}

      - name: Keep the coverage report
        if: always() && matrix.check == 'coverage'
        uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: build/coverage/report/

      - name: Keep the findings
        if: failure() && matrix.check == 'swarm'
        uses: actions/upload-artifact@v7
        with:
          name: swarm-findings
          path: |
            results/latest/report.html
            results/latest/findings/
