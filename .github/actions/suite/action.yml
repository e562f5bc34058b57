# Runs a suite or a search in any repository, and uploads its results. sunder is not published yet, so use the action from
# a copy of its source in that repository (docs/etcd-consul/nightly.md):
#
#   - uses: ./tools/sunder/.github/actions/suite
#     with:
#       suite: sunder/nightly.yaml
name: sunder suite
description: Inject faults into a cluster and check its consistency guarantees
inputs:
  suite:
    description: a file with a list of runs (docs/etcd-consul/nightly.md), or the name of a built-in suite
    default: ""
  search:
    description: instead of a suite, the target of `sunder search` (docs/etcd-consul/search.md); its ledger is cached under the name
    default: ""
  flags:
    description: extra flags for `sunder suite` or `sunder search`, such as --time-budget 20m
    default: ""
  version:
    description: a tag, branch or commit of sunder, once it is published (defaults to the source around this action)
    default: ""
  name:
    description: name of the output directory and the artifact; matrix jobs and repeated uses in a job add a suffix
    default: sunder-runs
  memory:
    description: if true, remember findings between runs, in the cache and in the artifact NAME-memory, which has the page to read; the job needs the permission to read actions
    default: "false"
  retention-days:
    description: how long GitHub keeps the artifact with the reports
    default: "7"
  memory-retention-days:
    description: >-
      how long GitHub keeps the artifact NAME-memory, which replaces a lost cache; a cache lasts only seven days without
      a run, so keep it far longer; each night stores a copy, of up to --memory-limit
    default: "30"
  issues:
    description: >-
      if true, keep an issue for each open row of findings, with its reproducer, and close it with the row; the job
      needs the permission to write issues
    default: "false"
runs:
  using: composite
  steps:
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with:
        go-version: 1.27.x # a later one may not compile the servers
        check-latest: true
        cache: false
    - name: Install sunder
      shell: bash
      env:
        VERSION: ${{ inputs.version }}
        CGO_ENABLED: "0" # a static binary runs in any container
      run: |
        if [ -n "$VERSION" ]; then
          go install "github.com/sunder-dev/sunder/cmd/sunder@$VERSION"
        else # the runner has the whole repository with this action
          GOWORK=off go -C "$GITHUB_ACTION_PATH/../../.." install ./cmd/sunder
        fi
    - name: Allow unprivileged user namespaces
      id: namespaces
      shell: bash
      run: |
        if [ "$(sysctl -n kernel.apparmor_restrict_unprivileged_userns 2>/dev/null)" = 1 ]; then
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          echo lifted=true >>"$GITHUB_OUTPUT"
        fi
    - name: Restore the servers that earlier runs built
      id: restored
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/sunder/programs
        key: sunder-programs-${{ runner.os }}-${{ runner.arch }}-
        restore-keys: sunder-programs-${{ runner.os }}-${{ runner.arch }}-
    - name: Derive a cache key for the ledger
      id: ledger
      shell: bash
      env:
        KEY: sunder-ledger-${{ inputs.name }}-${{ inputs.search }}-${{ strategy.job-index }}-
      run: echo "key=${KEY//[^A-Za-z0-9.-]/_}" >>"$GITHUB_OUTPUT"
    - name: Restore the ledger of the last search
      if: inputs.search && inputs.memory != 'true'
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/sunder/ledger.json
        key: ${{ steps.ledger.outputs.key }}
        restore-keys: ${{ steps.ledger.outputs.key }}
    - name: Name the output
      id: output
      shell: bash
      env:
        NAME: ${{ inputs.name }}
        JOB: ${{ strategy.job-index }}
        JOBS: ${{ strategy.job-total }}
      run: |
        # Artifact names must be unique in a workflow run.
        if [ "${JOBS:-1}" -gt 1 ]; then NAME+=-job$JOB; fi
        name=$NAME
        for ((n = 2; ; n++)); do
          [ -e "$name" ] || break
          name=$NAME-$n
        done
        echo "name=$name" >>"$GITHUB_OUTPUT"
    - name: Derive a cache key for the memory
      id: memory
      if: inputs.memory == 'true'
      shell: bash
      env:
        OWNER: ${{ github.workflow }} ${{ github.job }} ${{ strategy.job-index }} ${{ inputs.name }} ${{ inputs.suite }} ${{ inputs.search }}
      run: |
        key=sunder-memory-$(cksum <<<"$OWNER" | tr ' ' -)
        echo "key=$key-" >>"$GITHUB_OUTPUT"
        echo "dir=$RUNNER_TEMP/$key" >>"$GITHUB_OUTPUT"
    - name: Restore the memory
      id: cached
      if: inputs.memory == 'true'
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ steps.memory.outputs.dir }}
        key: ${{ steps.memory.outputs.key }}
        restore-keys: ${{ steps.memory.outputs.key }}
    - name: Fall back on the last artifact of the memory
      id: recall
      if: inputs.memory == 'true' && !steps.cached.outputs.cache-matched-key
      shell: bash
      env:
        MEMORY: ${{ steps.memory.outputs.dir }}
        ARTIFACT: ${{ steps.output.outputs.name }}-memory
        KEY: ${{ steps.memory.outputs.key }}
        GH_TOKEN: ${{ github.token }}
      run: |
        bash "$GITHUB_ACTION_PATH/recall" "$MEMORY" "$ARTIFACT" "$KEY" ||
          if [ $? = 10 ]; then echo expired=true; else echo lost=true; fi >>"$GITHUB_OUTPUT"
    - name: Run the suite
      id: suite
      shell: bash
      env:
        SUITE: ${{ inputs.suite }}
        SEARCH: ${{ inputs.search }}
        FLAGS: ${{ inputs.flags }}
        NAME: ${{ steps.output.outputs.name }}
        MEMORY: ${{ steps.memory.outputs.dir }}
        GOTOOLCHAIN: auto # setup-go sets local, but the program under test may need another Go
      run: |
        echo "name=$NAME" >>"$GITHUB_OUTPUT" # later steps know by it that this one began
        read -ra flags <<<"${FLAGS//$'\n'/ }"
        sunder=$(go env GOPATH)/bin/sunder
        if [ -n "$MEMORY" ]; then flags+=(--memory "$MEMORY"); fi
        # With exec, the signal that cancels the job reaches sunder.
        case "${SUITE:+suite}${SEARCH:+search}" in
        suite) exec "$sunder" suite "$SUITE" -o "$NAME" "${flags[@]}" ;;
        search)
          ledger=~/.cache/sunder/ledger.json
          if [ -z "$MEMORY" ] && [ -e "$ledger" ]; then flags+=(--ledger "$ledger"); fi # a memory has its own
          exec "$sunder" search --target "$SEARCH" -o "$NAME" "${flags[@]}"
          ;;
        *) echo "::error::give either suite or search" && exit 254 ;;
        esac
    - name: Complete a night that was cut short
      if: always() && steps.suite.outputs.name
      shell: bash
      env:
        NIGHT: ${{ steps.suite.outputs.name }}
        OUTCOME: ${{ steps.suite.outcome }}
        FLAGS: ${{ inputs.flags }}
        MEMORY: ${{ steps.memory.outputs.dir }}
      run: |
        # GitHub leaves a cancelled step 7.5 s, which may be too little to check its last run. The next runner will not
        # have that run. GitHub ends all steps after five minutes, and the memory must be saved by then.
        if [ ! -e "$NIGHT/suite.json" ]; then exit 0; fi # the job could not start
        if [ "$OUTCOME" != cancelled ] && jq -e .done "$NIGHT/suite.json" >/dev/null; then exit 0; fi
        flags=()
        if [ -n "$MEMORY" ]; then
          flags=(--memory "$MEMORY")
          if [[ $FLAGS =~ --memory-limit[=[:space:]]+([0-9]+) ]]; then flags+=(--memory-limit "${BASH_REMATCH[1]}"); fi
        fi
        timeout --signal KILL 3m "$(go env GOPATH)/bin/sunder" report "$NIGHT" "${flags[@]}"
        cat "$NIGHT/summary.md" >>"$GITHUB_STEP_SUMMARY"
    - name: Keep the memory, also if the night failed or was cancelled
      if: always() && inputs.memory == 'true' && steps.suite.outputs.name && !steps.recall.outputs.lost
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ steps.memory.outputs.dir }}
        key: ${{ steps.memory.outputs.key }}${{ github.run_id }}-${{ github.run_attempt }}-${{ steps.suite.outputs.name }}
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      if: always() && inputs.memory == 'true' && steps.suite.outputs.name && !steps.recall.outputs.lost
      with:
        name: ${{ steps.suite.outputs.name }}-memory
        path: ${{ steps.memory.outputs.dir }}
        retention-days: ${{ inputs.memory-retention-days }}
    - name: Restrict user namespaces again
      if: always() && steps.namespaces.outputs.lifted == 'true'
      shell: bash
      run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=1
    - name: Take the ledger of this search
      if: always() && inputs.search && inputs.memory != 'true' && steps.suite.outputs.name
      shell: bash
      env:
        LEDGER: ${{ steps.suite.outputs.name }}/ledger.json
      run: |
        mkdir -p ~/.cache/sunder
        if [ -e "$LEDGER" ]; then cp "$LEDGER" ~/.cache/sunder/ledger.json; fi
    - name: Keep the ledger for the next search
      if: always() && inputs.search && inputs.memory != 'true'
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/sunder/ledger.json
        key: ${{ steps.ledger.outputs.key }}${{ github.run_id }}-${{ github.run_attempt }}
    - name: Leave no ledger for another search of this job
      if: always()
      shell: bash
      run: rm -f ~/.cache/sunder/ledger.json
    - name: Derive a cache key from the built servers
      id: built
      if: always()
      shell: bash
      run: |
        shopt -s nullglob
        programs=(~/.cache/sunder/programs/*/*)
        if [ ${#programs[@]} -gt 0 ]; then
          echo "key=sunder-programs-$RUNNER_OS-$RUNNER_ARCH-$(cksum <<<"${programs[*]}" | tr ' ' -)" >>"$GITHUB_OUTPUT"
        fi
    - uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      if: always() && steps.built.outputs.key && steps.built.outputs.key != steps.restored.outputs.cache-matched-key
      with:
        path: ~/.cache/sunder/programs
        key: ${{ steps.built.outputs.key }}
    - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      if: always() && steps.suite.outputs.name
      with:
        name: ${{ steps.suite.outputs.name }}
        path: |
          ${{ steps.suite.outputs.name }}/
          !${{ steps.suite.outputs.name }}/*/data
          !${{ steps.suite.outputs.name }}/latest
        retention-days: ${{ inputs.retention-days }}
    - name: Open, update and close the issues of the findings
      if: always() && inputs.issues == 'true' && steps.suite.outputs.name
      shell: bash
      env:
        NIGHT: ${{ steps.suite.outputs.name }}
        GH_TOKEN: ${{ github.token }}
        GH_REPO: ${{ github.repository }}
        RUN: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
      run: bash "$GITHUB_ACTION_PATH/issues" "$NIGHT" "$RUN"
    - name: Fail if the night ran without its memory
      if: always() && steps.recall.outputs.lost == 'true'
      shell: bash
      run: echo "::error::The memory could not be restored, and was left as it is." && exit 255
    - name: Fail once if the memory has expired
      if: always() && steps.recall.outputs.expired == 'true'
      shell: bash
      run: echo "::error::The memory had expired, so this night began a new one." && exit 255
