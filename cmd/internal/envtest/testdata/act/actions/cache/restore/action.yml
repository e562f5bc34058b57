name: stand-in for actions/cache/restore
description: Unpacks the latest cache in $CACHES whose key has the prefix.
inputs:
  path: {description: one directory}
  key: {description: ignored}
  restore-keys: {description: one prefix}
outputs:
  cache-matched-key:
    description: the key of the cache, if there is one
    value: ${{ steps.restore.outputs.key }}
runs:
  using: composite
  steps:
    - id: restore
      shell: bash
      env:
        RESTORED: ${{ inputs.path }}
        PREFIX: ${{ inputs.restore-keys }}
      run: |
        latest=$(ls -t "$CACHES/$PREFIX"* 2>/dev/null | head -n 1) || exit 0
        mkdir -p "${RESTORED/#\~/$HOME}"
        tar -xf "$latest" -C "${RESTORED/#\~/$HOME}"
        echo "key=${latest##*/}" >>"$GITHUB_OUTPUT"
