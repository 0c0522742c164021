# Runs the tests with the repetitions that are too slow for every change, and other projects' tests: see CONTRIBUTING.md.
name: long

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      CI: true
      AKKAKV_TEST_LONG: 1
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: sudo apt-get update && sudo apt-get install -y snowball-data
      - run: dotnet build
      - run: dotnet test --no-build --filter "FullyQualifiedName!~FullStoreTests"

  full-heap:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        # The parts are complements, so each row of the tests is in one of them.
        rows:
          - "DisplayName~isTiered: True&DisplayName~small"
          - "DisplayName~isTiered: True&DisplayName!~small"
          - "DisplayName!~isTiered: True&DisplayName~heap: 432"
          - "DisplayName!~isTiered: True&DisplayName!~heap: 432"
    env:
      CI: true
      AKKAKV_TEST_LONG: 1
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: |
          dotnet test tests/AkkaKv.Server.Tests --filter "FullStoreTests&${{ matrix.rows }}" -- RunConfiguration.TreatNoTestsAsError=true

  recorded:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      # tests/recorded/differences.toml applies to these commits.
      - uses: actions/checkout@v4
        with:
          repository: valkey-io/valkey-search
          ref: cbad9d689198623b3cc65151916672d339b1e5ec
          path: artifacts/checkouts/valkey-search
          sparse-checkout: integration/compatibility
      - uses: actions/checkout@v4
        with:
          repository: redis/docs
          ref: 63f31f69985905d997fa5b0c02e1559b5d04c8b2
          path: artifacts/checkouts/redis-docs
          sparse-checkout: |
            content/commands
            content/develop/data-types
      - run: tests/recorded/run artifacts/checkouts/*
      - if: failure()
        run: grep -A2 '^\[failed' artifacts/recorded/differences.log

  suites:
    # A few of these tests race two clients and fail intermittently, so they do not hold up a release.
    if: github.ref_type != 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - repository: valkey-io/valkey
            ref: 4fbab5740bfef66918d6c2950dd2b3b4e07815a2 # 8.0.1
          - repository: redis/redis
            ref: 5fe3e74a383141aa851185c5264639d70e186f14 # 8.0-m01
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/checkout@v4
        with:
          repository: ${{ matrix.repository }}
          ref: ${{ matrix.ref }}
          path: artifacts/checkout
          sparse-checkout: tests
      - run: sudo apt-get update && sudo apt-get install -y tcl
      - run: tests/valkey/run artifacts/checkout
      - if: failure()
        run: grep -A5 '^\[err' artifacts/*/log/*.log

  libraries:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - uses: actions/setup-go@v5
        with:
          go-version: "1.24"
          cache: false
      # The script skips the libraries that need other system packages, and names them in its table.
      - run: sudo apt-get update && sudo apt-get install -y haproxy redis-tools ruby-redis
      - run: tests/libraries/run
