# Runs the stages of .ci/run, with one job per tier. CONTRIBUTING.md describes them.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      seed:
        description: Run the long suites at full size, starting at this seed
        type: string
        required: false

permissions:
  contents: read

jobs:
  stages:
    name: ${{ matrix.stages }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.seed && 360 || 45 }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { stages: types lint format patches site }
          - { stages: quick }
          - { stages: simulation mutants }
          - { stages: system, tools: true }
          - { stages: faults, tools: true }
          - { stages: upgrade, tools: true }
    container:
      image: node:26-bookworm
      # Tests create network namespaces and mounts, and wait until orphaned processes are reaped.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tier builds earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - if: matrix.tools
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - if: matrix.tools
        run: .ci/run tools
      - name: Select the full size and the seed
        if: inputs.seed
        env:
          SEED: ${{ inputs.seed }}
        run: printf 'CONCLAVE_FULL=1\nCONCLAVE_SEED=%s\n' "$SEED" | tee -a "$GITHUB_ENV"
      - name: Install Patroni, which only full runs use
        if: inputs.seed && matrix.stages == 'system'
        run: apt-get install -y --no-install-recommends patroni python3-etcd
      - run: .ci/run install build ${{ matrix.stages }}
