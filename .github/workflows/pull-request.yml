name: Pull request
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  step:
    name: ${{ matrix.step }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        # test/repo/ci checks this list against .ci/run --list.
        step: [test, race-concurrent, chart, alerts, unsampled-real-time, e2e-live, browser, soak-short, lint, unsampled-simulated]
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          cache-name: ${{ matrix.step }}
      - run: .ci/run ${{ matrix.step }}
  # Branch protection can require this one job instead of every step.
  ci:
    needs: step
    if: always()
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - run: test "${{ needs.step.result }}" = success
