# Runs every tier at full size, on seeds that no earlier night has used.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

# A suite uses fewer than 10,000 seeds, so the ranges of two runs never overlap. A repeated run keeps its seeds.
jobs:
  full:
    uses: ./.github/workflows/ci.yml
    with:
      seed: 1${{ github.run_number }}0000

  other-machines:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container: node:26-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm test -- --delay-io --shift-date --maxWorkers=8

  product-simulator:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container: node:26-bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: npm run sim:product -- --seeds=1${{ github.run_number }}0000..1${{ github.run_number }}0299 --keep-going
