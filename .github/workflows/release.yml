name: Release

# A tag such as v1.2.3 publishes the release's files and the documentation site.
# docs/development/testing.md lists the repository settings that this needs. Only the jobs that build nothing may write.
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

concurrency: release

defaults:
  run:
    shell: bash

jobs:
  build-files:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: scripts/release
      - run: scripts/release-assets "$GITHUB_REF_NAME"
      - run: testing/verify-release.sh
      - uses: actions/upload-artifact@v7
        with:
          name: assets
          path: target/assets
          if-no-files-found: error

  build-site:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - id: pages
        uses: actions/configure-pages@v6
      - run: npm install --ignore-scripts && npm run build
        working-directory: scripts/site
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}/
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/site

  publish-files:
    needs: [build-files, build-site]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: assets
          path: files
      # This publishes the release only after every upload, and fails rather than change a published one.
      - run: |
          gh release create "$GITHUB_REF_NAME" files/* --verify-tag --title "Outbox Connect ${GITHUB_REF_NAME#v}" \
            --notes "See [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md). The archive outbox-connect-all has every file of the release, including the Maven repository and the demo."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  publish-site:
    needs: publish-files
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
