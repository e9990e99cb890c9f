name: Publish

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # A published version can't be changed, so find mistakes before either registry has it.
  manifest:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
      - name: The tag names the version in deno.json
        run: test "$GITHUB_REF_NAME" = "v$(jq --raw-output .version deno.json)"
      - name: package.json names this repository, as npm's provenance requires
        run: jq .repository package.json | grep --fixed-strings "$GITHUB_REPOSITORY"

  gate:
    needs: manifest
    uses: ./.github/workflows/gate.yml

  # Each registry has its own job, so that a failed one can be repeated alone.
  jsr:
    needs: gate
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: read
      id-token: write # logs in, and signs the provenance
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # docs/internals/releases.md says why this isn't the latest Deno.
      - run: npx -y deno@2.9.6 publish

  npm:
    needs: gate
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: read
      id-token: write # logs in, and signs the provenance
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The runner's Node may come with an earlier npm.
      - run: npm install --global npm@12
      - run: npx -y deno@2.9.11 task npm
      - name: Publish
        env:
          # Only for the first release: npm can trust a workflow once the package exists.
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          if [ -n "$NPM_TOKEN" ]; then
            registry="$(npm config get registry)"
            npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
            # A token may only stage a version, which a maintainer then approves.
            npm stage publish ./dist/npm --provenance --access public
          else
            npm publish ./dist/npm --provenance --access public
          fi
