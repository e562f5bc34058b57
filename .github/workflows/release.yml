# A tag publishes archives for Linux and macOS (docs/project/contributing.md).
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write # to create the release
    env:
      TAG: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the version comes from the tag
      - uses: ./.github/actions/setup
        with:
          cache: false
      - run: make test
      - run: .ci/release dist
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          # The names have the version that the binary reports, so they exist only if that is the tag.
          flags=(--verify-tag --generate-notes)
          if [[ $TAG = *-* ]]; then flags+=(--prerelease); fi
          gh release create "$TAG" "${flags[@]}" "dist/sunder_${TAG}_"*.tar.gz "dist/sunder_${TAG}_checksums.txt"
