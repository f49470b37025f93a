name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "0 3 * * 0"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Each change runs two suites. Tags, weekly runs and manual runs use all of them.
  suites:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        env:
          ALL: ${{ github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
        run: |
          names='["standard", "quality"]'
          if [ "$ALL" = true ]; then
            # shellcheck disable=SC2266  # scripts/test is not the command test.
            names=$(scripts/test --suite list | cut -d' ' -f1 | jq -Rnc '[inputs]')
          fi
          echo "names=$names" >>"$GITHUB_OUTPUT"

  test:
    needs: suites
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.suites.outputs.names) }}
    container:
      image: debian:12
      options: --init --privileged  # Some tests create mount and network namespaces.
    steps:
      - name: Install Git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git python3-pip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0  # The suite `faults` builds the previous release.
      - run: scripts/test --suite ${{ matrix.suite }}
      - if: matrix.suite == 'standard'
        run: scripts/package deb --from build/release
      - if: matrix.suite == 'standard'
        uses: actions/upload-artifact@v5
        with:
          name: packages
          path: dist/
          if-no-files-found: error

  image:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      matrix:
        target: [programs, pretrained]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v6
        with:
          name: packages
          path: dist/
      - run: docker build --tag gradmill --target ${{ matrix.target }} .
      - run: docker run --rm gradmill gradmill-node --version
