name: Test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: sudo make test
      - if: failure()
        run: sudo tar -C build -czf test-logs.tar.gz test-logs
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs
          path: test-logs.tar.gz
