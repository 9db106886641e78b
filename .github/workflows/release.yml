name: Release

# A tag such as v1.2.3 publishes the libraries, the images, the chart, the release's files and the documentation site.
# docs/development/releasing.md lists the settings that this needs. Only the jobs that build nothing get secrets or may write.
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

concurrency: release

env:
  CENTRAL: https://central.sonatype.com

defaults:
  run:
    shell: bash

jobs:
  build-files:
    runs-on: ubuntu-latest
    timeout-minutes: 75
    steps:
      # A second build could give other images under the same tags.
      - name: Refuse a release that is complete
        run: |
          published=$(gh release list --exclude-drafts --limit 1000 --json tagName --jq '.[].tagName')
          if grep -qxF "$GITHUB_REF_NAME" <<<"$published"; then
            echo "::error::$GITHUB_REF_NAME is already published. [Hint: release a new version]"
            exit 1
          fi
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - run: scripts/release
      - run: scripts/publishing/check target/dist
      - run: scripts/release-assets "$GITHUB_REF_NAME"
      - run: testing/verify-release.sh
      - run: scripts/publishing/images build target/dist target/images
      # Compose builds the same targets, and gets their layers from the cache.
      - run: testing/verify-compose.sh
      - uses: actions/upload-artifact@v7
        with:
          name: images
          path: target/images
          if-no-files-found: error
          overwrite: true
      - uses: actions/upload-artifact@v7
        with:
          name: assets
          path: target/assets
          if-no-files-found: error
          overwrite: true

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
          retention-days: 30 # as long as a failed job can be run again; the default is one day

  # The last check: Maven Central validates the signed bundle, and keeps it private.
  stage-libraries:
    needs: [build-files, build-site]
    runs-on: ubuntu-latest
    timeout-minutes: 75
    environment: release
    outputs:
      deployment: ${{ steps.stage.outputs.deployment }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: assets
          path: files
      - run: mkdir dist && tar -xzf files/outbox-connect-all-*.tar.gz -C dist --strip-components=1
      - run: scripts/publishing/sign dist bundle.zip
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
      - id: stage
        run: |
          deployment=$(scripts/publishing/central stage "$CENTRAL" "${GITHUB_REF_NAME#v}" bundle.zip)
          echo "deployment=$deployment" >>"$GITHUB_OUTPUT"
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}

  # Images can be deleted and libraries cannot, so the images go first.
  publish-packages:
    needs: stage-libraries
    runs-on: ubuntu-latest
    timeout-minutes: 90
    environment: release
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: assets
          path: files
      - uses: actions/download-artifact@v8
        with:
          name: images
          path: images
      - run: mkdir dist && tar -xzf files/outbox-connect-all-*.tar.gz -C dist --strip-components=1
      - run: scripts/publishing/images push dist images
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
      # There is no deployment if an earlier run has published the libraries.
      - if: needs.stage-libraries.outputs.deployment != ''
        run: scripts/publishing/central publish "$CENTRAL" "$DEPLOYMENT"
        env:
          DEPLOYMENT: ${{ needs.stage-libraries.outputs.deployment }}
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}

  publish-files:
    needs: publish-packages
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
