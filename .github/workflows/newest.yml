name: Newest

# Tries the newest releases of Kafka, Debezium and OpenTelemetry's Java agent, whose internals we rely on. It commits nothing.
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  newest:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      # -Dkafka.version would miss the servers, and replace the older API that the plugins compile against.
      - name: Select the newest releases
        shell: bash
        run: |
          version() { sed -n "s|.*<$1.version>\(.*\)</.*|\1|p" pom.xml; }
          kafka=$(version kafka)
          debezium=$(version debezium)
          mvn -B -ntp -N org.codehaus.mojo:versions-maven-plugin:2.25.2:update-properties -DgenerateBackupPoms=false \
            -DincludeProperties=kafka.version,debezium.version,opentelemetry-javaagent.version -Dmaven.version.ignore='(?i).*(alpha|beta|cr|rc).*'
          git grep -lF ">$kafka<" testing/embedded-stack/runtimes | xargs sed -i "s|>$kafka<|>$(version kafka)<|"
          # This includes FastPath.TESTED_DEBEZIUM, so that the fast path runs too.
          git grep -lF "$debezium" | xargs sed -i "s|$debezium|$(version debezium)|g"
          echo "Kafka $(version kafka), Debezium $(version debezium), agent $(version opentelemetry-javaagent)" | tee -a "$GITHUB_STEP_SUMMARY"
      # Not the whole gate, which also pins the archive's list of jars.
      - name: Test the main paths, loss and order
        run: >-
          mvn -B -ntp verify -Pci -pl testing/integration-tests -am -Dfailsafe.failIfNoSpecifiedTests=false
          -Dit.test=CdcPathIT,PollingPathIT,ParkingIT,HealingIT,SpillIT,RecordBytesIT,ResumeIT,ServerFaultsIT,ParkingFaultsIT,PollingFaultsIT,ExactlyOnceKillsIT
      - name: Test the traces under the agent
        run: >-
          mvn -B -ntp verify -Pci,extended -pl testing/integration-tests,testing/frameworks/spring-boot-4 -am -Dtest=none
          -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false -Dit.test=AgentIT,SpringAgentIT
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs
          path: |
            **/target/surefire-reports
            **/target/failsafe-reports
            **/target/stack-logs
