# Prepares a runner for the jobs of this repository, after the checkout.
name: set up
description: Install Go, allow namespaces, and install servers from Ubuntu's packages
inputs:
  cache:
    description: if true, keep Go's caches between runs
    default: "true"
  servers:
    description: if true, install the servers that sunder does not build
    default: "false"
runs:
  using: composite
  steps:
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with:
        go-version: 1.27.x
        check-latest: true
        cache: ${{ inputs.cache }}
    - name: Allow unprivileged user namespaces
      shell: bash
      run: |
        if [ "$(sysctl -n kernel.apparmor_restrict_unprivileged_userns 2>/dev/null)" = 1 ]; then
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
        fi
    - name: Install the servers
      if: inputs.servers == 'true'
      shell: bash
      run: |
        # A hosted runner has MySQL, whose packages and data files conflict with MariaDB's.
        if [ "$RUNNER_ENVIRONMENT" = github-hosted ] && dpkg -s mysql-server-8.0 >/dev/null 2>&1; then
          sudo DEBIAN_FRONTEND=noninteractive apt-get purge -y -qq 'mysql-server*' 'mysql-client*'
          sudo rm -rf /var/lib/mysql
        fi
        sudo .ci/install servers
