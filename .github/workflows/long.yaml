name: Long tests
on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      targets: ${{ steps.list.outputs.targets }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - id: list
        run: echo "targets=$(tests/tools/suites --names --tier long | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
  test:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.list.outputs.targets) }}
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Install the tests' packages and build
        run: sudo make test SUITE=integration-version
      - if: matrix.target == 'fuzz'
        run: sudo deploy/debian-root/run deploy/install clang libclang-rt-dev llvm
      - if: matrix.target == 'conformance'
        run: sudo make up OFFLINE=1
      - run: sudo make "$TARGET"
