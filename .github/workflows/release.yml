# Publishes the package of a tag such as v0.3.0, with a provenance statement. There is no token: the registry knows this
# workflow as a trusted publisher. Only an existing package can have one, so the first version is published from a clone
# before its tag is pushed, and the publisher is registered just before the second. CONTRIBUTING.md has the steps.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # For a tag, this workflow runs the long gate.
  gate:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: gate
    runs-on: ubuntu-latest
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Check that the tag names the package's version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm ci --no-audit --no-fund
      # A provenance statement counts only where the package names the repository that it comes from: this one, with
      # its present name and spelling. Git ignores that edit, or else the build would call its commit "changed".
      - run: git update-index --assume-unchanged package.json
      - run: npm pkg set repository.type=git repository.url="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - name: Publish, unless the registry has this version
        run: |
          if [ -z "$(npm view "glomers@${GITHUB_REF_NAME#v}" version 2>/dev/null)" ]; then
            npm publish --provenance
          fi
