name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "suites=$(.ci/all --list | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
  # Together, the suites exceed GitHub's limit of six hours for a job.
  suite:
    name: ${{ matrix.suite }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
        with:
          cache-name: ${{ matrix.suite }}
      # The Kubernetes and package suites need root.
      - run: sudo --preserve-env env "PATH=$PATH" sh -c '.ci/prerequisites && make test-all SUITES=${{ matrix.suite }}'
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.suite }}-logs
          path: bin/test-all
