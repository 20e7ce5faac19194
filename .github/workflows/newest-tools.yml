# Finds a release of Node.js, npm or Nest that breaks Conclave. All other workflows use fixed major versions.
name: Newest tools

on:
  schedule:
    - cron: '43 4 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Each command gets a fresh clone, because each must do all the set-up itself.
  node-and-npm:
    name: npm ${{ matrix.command }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        command: [start, test]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: latest
          check-latest: true
      - run: npm install --global npm@latest && node --version && npm --version
      - if: matrix.command == 'test'
        run: npm test
      - if: matrix.command == 'start'
        name: Start a member, and release a value
        run: |
          npm start &
          started=$!
          until curl -fs -o /dev/null http://127.0.0.1:2379/health; do
            kill -0 "$started"
            sleep 2
          done
          curl -fsS -o /dev/null http://127.0.0.1:2379/console/
          curl -fsS -o /dev/null http://127.0.0.1:2379/console/sdk/client.tgz
          bin/conclave config set shop/billing retry.max=5 --create
          bin/conclave config release shop/billing

  nest:
    name: Generated applications
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: apt-get update && apt-get install -y --no-install-recommends redis-server
      - run: npm test -- --strict test/guest
        env:
          CONCLAVE_GUEST_NEWEST: 1
