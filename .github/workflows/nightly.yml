# Nightly: every target under every fault family, in four shards, with new seeds. This is a separate file because
# GitHub disables a scheduled workflow after 60 days without activity.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      suite:
        description: a built-in suite or a suite file
        default: nightly
      seed:
        description: offset added to every seed (by default derived from the run number)
        default: ""
permissions:
  contents: read
concurrency:
  group: nightly
jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        target: [test-release, environments, settings, sim, agree, mutations, soak]
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          servers: true
      - name: The release tier, or one of the long tests
        env:
          TARGET: ${{ matrix.target }}
        run: sudo --preserve-env=PATH,HOME .ci/run "$TARGET"
  fuzz:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Fuzz this shard of the parsers, ten minutes each
        run: make fuzz SHARD='${{ matrix.shard }}/4'
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: fuzz-${{ matrix.shard }}
          path: "**/testdata/fuzz/"
          retention-days: 14
  run:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 140 # the set-up, and the suite's budget
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          servers: true
      - run: make build images
      - uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with: # to repeat open findings; only the merge adds to it
          path: memory
          key: memory-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: memory-
      - name: Run this part of the suite
        env:
          SUITE: ${{ inputs.suite || 'nightly' }}
          SEED: ${{ inputs.seed || format('{0}00', github.run_number) }} # so that no two nights share a seed
        run: |
          seed=$(.github/seed "$SEED")
          # With exec, the signal that cancels the job reaches sunder. The merge completes a run that is cut short.
          exec bin/sunder suite "$SUITE" --seed "$seed" --shard '${{ matrix.shard }}/4' --time-budget 90m \
            --memory memory -o 'shard-${{ matrix.shard }}'
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: |
            shard-${{ matrix.shard }}/
            !shard-${{ matrix.shard }}/*/data
            !shard-${{ matrix.shard }}/latest
          retention-days: 14
  gallery:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make build
      - name: Produce an example of each kind of violation
        run: bin/sunder suite gallery -o gallery
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: gallery
          path: |
            gallery/
            !gallery/*/data
            !gallery/latest
          retention-days: 14
  pairwise:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make build images && bin/sunder build etcd@v3.6.16 consul@v1.20.6
      - name: Run every pair of features
        env:
          SEED: ${{ inputs.seed || github.run_number }}
        run: |
          seed=$(.github/seed "$SEED")
          bin/sunder suite pairwise --seed "$seed" -o pairwise
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: pairwise
          path: |
            pairwise/
            !pairwise/*/data
            !pairwise/latest
          retention-days: 14
  search:
    strategy:
      fail-fast: false
      matrix:
        target: [etcd, consul, raft]
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    permissions:
      actions: read # to find the memory if the cache fails
      contents: read
      issues: write # one for each finding
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/suite
        with:
          search: ${{ matrix.target }}
          flags: --time-budget 3h
          name: search
          memory: true
          issues: true
  score:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make build
      - name: Score this part with tonight's seeds
        env:
          SEED: ${{ inputs.seed || github.run_number }}
        run: |
          seed=$(.github/seed "$SEED")
          bin/sunder score --seeds 2 --seed "$((1000 + 2 * seed))" --control-runs 20 --shard '${{ matrix.shard }}/4' \
            --time-budget 100m -o 'score-${{ matrix.shard }}'
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: score-${{ matrix.shard }}
          path: |
            score-${{ matrix.shard }}/
            !score-${{ matrix.shard }}/*/data
            !score-${{ matrix.shard }}/latest
          retention-days: 14
  scored:
    needs: score
    if: always()
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: score-*
          path: scores
      - run: make build
      - name: Merge the parts, and fail on a lost bug or a false alarm
        run: |
          parts=(scores/*/score.json)
          if [ -e scores/score.json ]; then parts=(scores/score.json); fi # a single artifact gets no directory
          # The baseline has six runs of each bug. With fewer, no loss would be significant.
          bin/sunder score --list --baseline .github/score-baseline.json -o scored "${parts[@]}"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: scored
          path: scored/
          retention-days: 90
  report:
    needs: [run, gallery]
    if: always()
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      actions: read # to find the memory if the cache fails
      contents: read
      issues: write # one for each finding
    outputs:
      site: ${{ steps.upload.outcome }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: shard-*
          path: shards
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        continue-on-error: true # the report does not need the gallery
        with:
          name: gallery
          path: gallery
      - uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        id: cached
        with:
          path: memory
          key: memory-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: memory-
      - name: Fall back on the last artifact of the memory
        id: recall
        if: ${{ !steps.cached.outputs.cache-matched-key }}
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          .github/actions/suite/recall memory memory memory- ||
            if [ $? = 10 ]; then echo expired=true; else echo lost=true; fi >>"$GITHUB_OUTPUT"
      - run: make build
      - name: Merge the shards, and add the night to the memory
        id: night
        run: |
          mkdir -p shards # if no shard left anything, that is tonight's error
          bin/sunder merge --memory memory night shards
      - uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        if: always() && steps.night.outcome != 'skipped' && !steps.recall.outputs.lost
        with:
          path: memory
          key: memory-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always() && steps.night.outcome != 'skipped' && !steps.recall.outputs.lost
        with:
          name: memory
          path: memory
          overwrite: true # that of an earlier attempt
          retention-days: 30 # GitHub evicts the cache after seven days without a run
      - name: Open, update and close the issues of the findings
        if: always() && steps.night.outcome != 'skipped'
        env:
          GH_TOKEN: ${{ github.token }}
          RUN: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
        run: .github/actions/suite/issues night "$RUN"
      - name: Make a site of the memory and the gallery
        id: site
        if: always() && steps.night.outcome != 'skipped' && !steps.recall.outputs.lost
        run: |
          mv memory pages
          if [ -d gallery ]; then mv gallery pages; fi
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        id: upload
        if: always() && steps.site.outcome == 'success'
        with:
          path: pages
          retention-days: 14
      - name: Fail if the night ran without its memory
        if: always() && steps.recall.outputs.lost == 'true'
        run: echo "::error::The memory could not be restored, and was left as it is." && exit 255
      - name: Fail once if the memory has expired
        if: always() && steps.recall.outputs.expired == 'true'
        run: echo "::error::The memory had expired, so this night began a new one." && exit 255
  pages:
    needs: report
    # A new repository has no Pages. docs/project/contributing.md says how to turn this job on.
    if: always() && vars.PUBLISH_PAGES == 'true' && needs.report.outputs.site == 'success'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
        id: pages
