name: stand-in for actions/cache/save
description: Packs a directory into $CACHES. As on GitHub, a key is never overwritten.
inputs:
  path: {description: one directory}
  key: {description: the name of the cache}
runs:
  using: composite
  steps:
    - shell: bash
      env:
        SAVED: ${{ inputs.path }}
        KEY: ${{ inputs.key }}
      run: |
        [ -e "$CACHES/$KEY" ] || tar -cf "$CACHES/$KEY" -C "${SAVED/#\~/$HOME}" .
