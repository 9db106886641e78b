name: Gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages as root. The init process reaps the servers that tests kill.
    container:
      image: debian:bookworm
      options: --init --shm-size 1g
    timeout-minutes: 90
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git bzip2 python3 zip
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests build the releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - run: bash .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          path: |
            **/target/surefire-reports
            **/target/failsafe-reports
            target/queue
            **/target/stack-logs
