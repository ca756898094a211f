name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
          cache: false # release builds must not restore what another run has cached
      - name: Check that the tag matches the release number
        run: grep -F "&release \"${GITHUB_REF_NAME#v}\"" charts/kraftside/Chart.yaml
      - run: make test SAMPLING=off
      - run: make live SUITE=chart
      - run: make release
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." bin/dist/*
        env:
          GH_TOKEN: ${{ github.token }}
