name: Extended

# Nightly, and before a release: for its branch, or by hand.
on:
  schedule:
    - cron: "17 1 * * *"
  push:
    branches: ["release/**"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  extended:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages as root. The init process reaps the servers that tests kill.
    container:
      image: debian:bookworm
      options: --init --shm-size 1g
    timeout-minutes: 150
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates curl git bzip2 python3 zip
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests build the releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchain
      - run: bash .ci/run extended
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          path: |
            target/queue
            **/target/stack-logs
