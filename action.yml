name: glomers
description: Test a node in any language with the workloads, faults and checkers of Maelstrom, without a JVM

inputs:
  challenge:
    description: The challenge, such as 3c or lin-kv; `glomers list` has all of them
    required: true
  bin:
    description: The program to test, as for Maelstrom
    required: true
  flags:
    description: Further flags of `glomers test`, separated by spaces, and after `--` arguments of the program
    default: ""
  artifact:
    description: The name of the artifact with the report, by default glomers-<challenge>; must be unique in a workflow
    default: ""

runs:
  using: composite
  steps:
    - name: Note the workflow's Node
      id: workflow
      shell: bash
      run: |
        links=$(mktemp -d "$RUNNER_TEMP/workflow-node.XXXXXX")
        for name in node npm npx; do
          if program=$(command -v $name); then ln -s "$program" "$links"; fi
        done
        echo "links=$links" >> "$GITHUB_OUTPUT"

    - uses: actions/setup-node@v7
      with:
        node-version: 26
        package-manager-cache: false

    # From the next step on, the workflow and the program under test find their own Node again. A folder in
    # GITHUB_PATH precedes even a PATH that a later step sets, so this folder has only the links to that Node.
    # With NODE_ENV=production, npm would leave out the tools that build glomers.
    - name: Build glomers
      id: build
      shell: bash
      working-directory: ${{ github.action_path }}
      env:
        LINKS: ${{ steps.workflow.outputs.links }}
      run: |
        echo "$LINKS" >> "$GITHUB_PATH"
        echo "node=$(command -v node)" >> "$GITHUB_OUTPUT"
        [ -e dist ] || npm ci --include=dev --no-audit --no-fund
        [ -e dist ] || npm run build

    - name: Test ${{ inputs.challenge }}
      shell: bash
      env:
        GLOMERS_NODE: ${{ steps.build.outputs.node }}
        GLOMERS: ${{ github.action_path }}/dist/glomers.mjs
        CHALLENGE: ${{ inputs.challenge }}
        BIN: ${{ inputs.bin }}
        FLAGS: ${{ inputs.flags }}
        OUT: ${{ runner.temp }}/glomers/${{ inputs.challenge }}
      # The flags are split at spaces, without patterns. The links to the last run would be uploaded as copies of it.
      # The runner would obey a line of a node's log such as `::error::`, so its commands are stopped until a random token.
      run: |
        set -f
        mkdir -p "$OUT"
        token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
        echo "::stop-commands::$token"
        "$GLOMERS_NODE" "$GLOMERS" test "$CHALLENGE" --bin "$BIN" --out "$OUT" $FLAGS 2>&1 || code=$?
        printf '\n::%s::\n' "$token"
        find "$OUT" -type l -delete
        exit ${code:-0}

    - name: Keep the report
      if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact || format('glomers-{0}', inputs.challenge) }}
        path: ${{ runner.temp }}/glomers/${{ inputs.challenge }}
