name: stand-in for actions/upload-artifact
description: Copies the first path to $ARTIFACTS.
inputs:
  name: {description: the name of the copy}
  path: {description: paths and exclusions}
  retention-days: {description: ignored}
runs:
  using: composite
  steps:
    - shell: bash
      env:
        NAME: ${{ inputs.name }}
        PATHS: ${{ inputs.path }}
      run: |
        read -r first <<<"$PATHS"
        if [ -e "$first" ]; then cp -R "$first" "$ARTIFACTS/$NAME"; fi
