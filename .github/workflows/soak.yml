name: Soak

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      paths:
        description: Folders or files, such as tests/durable. Empty for all.

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-latest
    # The soak starts no job after four hours, and a job may take two.
    timeout-minutes: 360
    # As for the gate.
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
      - name: Soak
        shell: bash
        env:
          PATHS: ${{ inputs.paths }}
        run: |
          export HOME=/root
          source .ci/environment
          .ci/install
          read -ra paths <<<"$PATHS"
          npx -y "$deno_package" task soak --minutes 240 "${paths[@]}"
