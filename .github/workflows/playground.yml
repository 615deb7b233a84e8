# The playground on GitHub Pages: built from the main branch. In the settings of
# the repository, Pages needs the source "GitHub Actions".
name: playground

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read
  pages: write
  id-token: write

concurrency:
  group: playground
  cancel-in-progress: true

jobs:
  publish:
    runs-on: ubuntu-latest
    container: debian:bookworm
    timeout-minutes: 120
    environment:
      name: github-pages
      url: ${{ steps.publish.outputs.page_url }}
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

      - name: Build
        run: scripts/playground

      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/playground
      - id: publish
        uses: actions/deploy-pages@v5
