name: Toolchain
description: Installs what .ci/run expects, which is JDK 17 and 25, Maven, Node and micromamba.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: |
          25
          17
    - uses: actions/setup-node@v5
      with:
        node-version: 22
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - shell: bash
      run: echo "JAVA25_HOME=$JAVA_HOME_25_X64" >>"$GITHUB_ENV"
