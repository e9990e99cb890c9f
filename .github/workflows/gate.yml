name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # .ci/run needs Debian, root and npx. The tests create network namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          # Some tests unpack earlier releases.
          fetch-depth: 0
          persist-credentials: false
      # The workspace belongs to the runner's user, so git would refuse it as root.
      - run: git config --system --add safe.directory '*'
      - run: HOME=/root .ci/run
