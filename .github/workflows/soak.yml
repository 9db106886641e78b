name: Soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages as root. The init process reaps the servers that tests kill.
    container:
      image: debian:bookworm
      options: --init --shm-size 1g
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # The two longest run by themselves. PruneUnderLoadIT needs 40 GB, which a hosted runner lacks.
        tests:
          - "MixedSoak*IT"
          - "InboxModelIT"
          - "*IT,!MixedSoak*IT,!InboxModelIT,!PruneUnderLoadIT"
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git bzip2 python3 zip
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests build the releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - run: bash .ci/run soak "-Dit.test=$TESTS" -Dfailsafe.failIfNoSpecifiedTests=false
        env:
          TESTS: ${{ matrix.tests }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ strategy.job-index }}
          path: |
            **/target/surefire-reports
            **/target/failsafe-reports
            **/target/stack-logs
