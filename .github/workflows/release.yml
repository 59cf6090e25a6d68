# Runs scripts/release, and keeps its files for the maintainer who publishes them. actionlint accepts this file, but it has not run on
# GitHub yet.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      # Debian 12 with git. The packages are for the Debian release that builds them.
      image: buildpack-deps:bookworm-scm
      # The tests create namespaces and mount file systems.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: scripts/release
      - uses: actions/upload-artifact@v4
        with:
          name: inkmesh-release
          path: build/dist
          if-no-files-found: error
          compression-level: 0
    env:
      # The runner's user owns the checkout, and the job runs as root.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
