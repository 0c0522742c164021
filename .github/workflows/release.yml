# A tag such as v1.2.3 publishes the executables, the packages, the container images and the Helm chart with that version.
# Needs the secret NUGET_API_KEY.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  long:
    uses: ./.github/workflows/long.yml

  # Builds each executable once, alone and in its image, so that the published file is the tested one.
  executable:
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    # The glibc of the build decides which one the executable needs.
    container: ubuntu:22.04
    timeout-minutes: 45
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl gcc git libc6-dev libicu70
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: |
          git config --global --add safe.directory "$PWD"
          dotnet publish src/AkkaKv.Server -p:PublishProfile=native -r linux-${{ matrix.arch }} -o artifacts/app -t:PublishContainer \
            -p:Version="${GITHUB_REF_NAME#v}" -p:ContainerArchiveOutputPath="$PWD/artifacts/release/image.tar.gz"
          cp artifacts/app/akkakv artifacts/app/THIRD-PARTY-NOTICES.txt artifacts/release
      - name: Check the version of glibc that docs/install.md names
        run: test "$(objdump -T artifacts/release/akkakv | grep -o 'GLIBC_[0-9.]*' | sort -V | tail -1)" = GLIBC_2.34
      - uses: actions/upload-artifact@v4
        with:
          name: linux-${{ matrix.arch }}
          path: artifacts/release

  native:
    needs: executable
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v4
        with:
          name: linux-${{ matrix.arch }}
          path: artifacts/release
      - run: sudo apt-get update && sudo apt-get install --yes qemu-user strace
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: chmod +x artifacts/release/akkakv && .ci/native artifacts/release

  upgrade:
    needs: executable
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          # The earlier releases are built from the history.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: .ci/upgrade
      - uses: actions/download-artifact@v4
        with:
          name: linux-x64
          path: artifacts/release
      - run: chmod +x artifacts/release/akkakv && .ci/upgrade --to artifacts/release

  cost:
    needs: executable
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The last release is built from the history.
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v4
        with:
          name: linux-x64
          path: artifacts/release
      - run: chmod +x artifacts/release/akkakv && .ci/cost artifacts/release

  differential:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: redis
          create-args: --channel conda-forge redis-server=8.8.0
      - run: '"$MAMBA_EXE" create --yes --name valkey --channel conda-forge valkey-server=9.1.0'
      - run: >-
          .ci/differential --redis "$MAMBA_ROOT_PREFIX/envs/redis/bin/redis-server"
          --valkey "$MAMBA_ROOT_PREFIX/envs/valkey/bin/valkey-server"
      - run: REDIS_SERVER="$MAMBA_ROOT_PREFIX/envs/redis/bin/redis-server" dotnet test tests/AkkaKv.Server.Tests --filter ExportToRedisTests
        env: { AKKAKV_TEST_HEAVY: 1, AKKAKV_TEST_NO_SKIPS: 1 }

  s3:
    needs: executable
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: seaweedfs
          create-args: --channel conda-forge seaweedfs=4.18
      - run: PATH="$PATH:$MAMBA_ROOT_PREFIX/envs/seaweedfs/bin" .ci/s3
      - uses: actions/download-artifact@v4
        with:
          name: linux-x64
          path: artifacts/release
      - run: chmod +x artifacts/release/akkakv && PATH="$PATH:$MAMBA_ROOT_PREFIX/envs/seaweedfs/bin" .ci/s3 artifacts/release

  machines:
    needs: executable
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v4
        with:
          name: linux-x64
          path: artifacts/release
      - run: sudo apt-get update && sudo apt-get install --yes btrfs-progs xfsprogs
      - run: chmod +x artifacts/release/akkakv && sudo --preserve-env env "PATH=$PATH" .ci/machines artifacts/release

  wine:
    runs-on: ubuntu-latest
    # The check is made with Debian's build of Wine.
    container: debian:12
    timeout-minutes: 45
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 wine wine64
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: git config --global --add safe.directory "$PWD" && .ci/wine

  downloads:
    needs: [ci, long, native, upgrade, cost, differential, s3, machines, wine]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: linux-*
      - run: |
          for arch in x64 arm64; do
            cp "linux-$arch/akkakv" "akkakv-linux-$arch"
            cp "linux-$arch/THIRD-PARTY-NOTICES.txt" "akkakv-linux-$arch.THIRD-PARTY-NOTICES.txt"
          done
          sha256sum akkakv-linux-* >SHA256SUMS
          options=(--repo "$GITHUB_REPOSITORY" --verify-tag --notes "See CHANGELOG.md.")
          if [[ $GITHUB_REF_NAME == *-* ]]; then options+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${options[@]}" akkakv-linux-* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}

  packages:
    needs: [ci, long, native, upgrade, cost, differential, s3, machines, wine]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet pack -p:Version="${GITHUB_REF_NAME#v}"
      - run: dotnet nuget push "artifacts/packages/*.nupkg" --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}

  image:
    needs: [ci, long, native, upgrade, cost, differential, s3, machines, wine]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    env:
      REGISTRY: ghcr.io
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - uses: actions/download-artifact@v4
        with:
          pattern: linux-*
          path: artifacts
      - name: Publish the native image for x64 and arm64, and one with .NET for older CPUs
        run: |
          version=${GITHUB_REF_NAME#v}
          repository=${GITHUB_REPOSITORY_OWNER,,}/akkakv
          image=$REGISTRY/$repository
          for arch in x64 arm64; do
            docker load --input "artifacts/linux-$arch/image.tar.gz"
            docker tag akkakv:latest "$image:$version-$arch"
            docker push "$image:$version-$arch"
          done
          dotnet publish src/AkkaKv.Server -r linux-x64 -t:PublishContainer -p:Version="$version" \
            -p:ContainerRegistry="$REGISTRY" -p:ContainerRepository="$repository" -p:ContainerImageTag="$version-jit"
          tags=(--tag "$image:$version")
          # A prerelease does not become the latest image.
          if [[ $version != *-* ]]; then tags+=(--tag "$image:latest"); fi
          docker buildx imagetools create "${tags[@]}" "$image:$version-x64" "$image:$version-arm64"
          printf 'IMAGE=%s\nVERSION=%s\n' "$image" "$version" >>"$GITHUB_ENV"
      - uses: azure/setup-helm@v4
        with:
          version: v4.2.0
      - name: Publish the chart with that image
        run: |
          deploy/package-chart.sh "$IMAGE" "$VERSION"
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          helm push "akkakv-$VERSION.tgz" "oci://${IMAGE%/*}/charts"
        env:
          TOKEN: ${{ github.token }}
