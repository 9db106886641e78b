version: 2
updates:
  - package-ecosystem: maven
    directories: ["/", "/examples/orders"]
    schedule:
      interval: weekly
    groups:
      minor-and-patch:
        update-types: [minor, patch]
    ignore:
      # The oldest supported versions are pinned on purpose; see docs/compatibility.md.
      - dependency-name: "org.apache.kafka:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.debezium:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "org.springframework*:*"
        update-types: ["version-update:semver-major"]
  - package-ecosystem: npm
    directory: /scripts/site
    schedule:
      interval: monthly
  - package-ecosystem: github-actions
    directories: ["/", "/.github/actions/toolchain"]
    schedule:
      interval: monthly
