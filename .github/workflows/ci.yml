name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  AKKAKV_TEST_HEAVY: 1

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    env:
      CI: true
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # .ci/packages builds an earlier release.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet build
      - run: dotnet test --no-build
      - run: dotnet format whitespace --verify-no-changes --no-restore
      - run: .ci/packages

  smoke:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet test tests/AkkaKv.Server.Tests --filter Portable.SmokeTests -- RunConfiguration.TreatNoTestsAsError=true

  # Partitions, full disks and failing devices need root. The job above skips their tests; here a skip is a failure.
  privileged:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      CI: true
      AKKAKV_TEST_NO_SKIPS: 1
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: sudo apt-get update && sudo apt-get install --yes iproute2 nftables e2fsprogs faketime openssl redis-tools strace
      # Docker, which the runner has, makes the firewall drop what a bridge forwards.
      - run: sudo iptables --policy FORWARD ACCEPT
      - run: dotnet build
      - name: Run the tests that have prerequisites, as root
        run: |
          for project in Storage Server Faults; do
            sudo --preserve-env env "PATH=$PATH" dotnet test --no-build "tests/AkkaKv.$project.Tests"
          done
