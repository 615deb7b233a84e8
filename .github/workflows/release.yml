# A tag such as v0.4.0 makes a release, with the files of scripts/dist/release.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    # The oldest system that we support, because programs run on newer ones.
    container:
      image: debian:bookworm
      # Programs that run as nodes need user namespaces (docs/reference/platforms.md).
      options: --init --cap-add SYS_ADMIN --security-opt seccomp=unconfined
        --security-opt apparmor=unconfined --security-opt systempaths=unconfined
    timeout-minutes: 180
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

      - name: Test
        run: scripts/test --all
      - name: No test was skipped for lack of namespaces
        run: build/release/tests/with_guests true
      - name: Pack
        run: scripts/dist/release --tag "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: build/dist

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --notes-file NOTES.txt ./*
