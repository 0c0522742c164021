# Runs the tests with the repetitions that are too slow for every change: see CONTRIBUTING.md.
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
    timeout-minutes: 90
    env:
      CI: true
      AKKAKV_TEST_LONG: 1
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet build
      - run: dotnet test --no-build --filter "FullyQualifiedName!~FullStoreTests"

  full-heap:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        heap: [400, 896]
    env:
      CI: true
      AKKAKV_TEST_LONG: 1
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: |
          dotnet test tests/AkkaKv.Server.Tests --filter "FullStoreTests&DisplayName~heap: ${{ matrix.heap }}"
