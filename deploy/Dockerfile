# The build context is the release folder, target/dist:
#
#   docker build -f deploy/Dockerfile --target tools -t outbox-connect-tools .
#
# KAFKA_IMAGE and JRE_IMAGE must have bash.
ARG KAFKA_IMAGE=apache/kafka:4.4.0
ARG JRE_IMAGE=eclipse-temurin:25-jre
# It must have the operator's version, and the Kafka version of the KafkaConnect's spec.version.
ARG STRIMZI_IMAGE=quay.io/strimzi/kafka:1.4.0-kafka-4.4.0

# Files only: Strimzi's spec.plugins mounts this image as a volume, which Kubernetes enables by default from 1.35 on.
FROM scratch AS plugin
ADD outbox-connect-[0-9]*.tar.gz /

# The tools archive, in a folder without the version.
FROM ${JRE_IMAGE} AS unpacked
ADD outbox-connect-tools-*.tar.gz /unpacked/
COPY deploy/connect.properties deploy/http-ok /
COPY deploy/jvm /jvm/
RUN mv /unpacked/outbox-connect-tools-* /tools \
  && cat /connect.properties /tools/connector-configs/worker.properties > /connect-distributed.properties \
  && chmod 644 /connect-distributed.properties /jvm/* \
  && chmod 755 /http-ok

# The example service, examples/orders.
FROM ${JRE_IMAGE} AS orders
COPY --from=unpacked /http-ok /usr/local/bin/
COPY --chown=65534:65534 orders-example-*.jar /opt/orders.jar
USER 65534:65534
EXPOSE 8080
HEALTHCHECK --interval=5s --timeout=5s --start-period=5m CMD ["http-ok", "8080", "/shipments?orderId=none"]
ENTRYPOINT []
CMD ["java", "-jar", "/opt/orders.jar"]

# outboxctl and the monitor. They write only to /tmp and to the monitor's history-directory.
FROM ${JRE_IMAGE} AS tools
COPY --from=unpacked /http-ok /usr/local/bin/
COPY --from=unpacked /tools /opt/outbox-connect
# Trains outboxctl's AOT cache. It gets no machine code, which could crash on another CPU than the builder's.
RUN JAVA_OPTS='-XX:AOTCacheOutput=/opt/outbox-connect/lib/outboxctl.aot -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTStubCaching' \
  /opt/outbox-connect/bin/outboxctl config check /opt/outbox-connect/connector-configs/outbox-cdc.json
COPY --from=unpacked /jvm/* /opt/outbox-connect/lib/
# A new volume for the history takes its owner from this folder.
RUN mkdir -p /var/lib/outbox-monitor && chown 65534:65534 /var/lib/outbox-monitor
ENV PATH=/opt/outbox-connect/bin:$PATH OUTBOX_MONITOR_LISTEN=0.0.0.0:9188
USER 65534:65534
EXPOSE 9188
HEALTHCHECK --interval=5s --timeout=5s --start-period=1m CMD ["http-ok", "9188", "/health/live"]
ENTRYPOINT []
CMD ["replication-slot-monitor"]

# A distributed Connect worker with the full plugin archive on plugin.path.
FROM ${KAFKA_IMAGE} AS connect
USER root
COPY --from=plugin / /opt/connect/plugins/
COPY --from=unpacked /http-ok /usr/local/bin/
COPY --from=unpacked /connect-distributed.properties /tools/connector-configs/outbox-cdc.json /etc/outbox/
# The worker does not start unless the folder of the config provider "dir" exists.
RUN mkdir /etc/outbox/secrets
ENV OUTBOX_KAFKA_REPLICAS=3
# appuser of apache/kafka
USER 1000:1000
EXPOSE 8083
# /health exists from Kafka 3.9 on.
HEALTHCHECK --interval=5s --timeout=15s --start-period=5m CMD ["http-ok", "8083", "/health"]
CMD ["/opt/kafka/bin/connect-distributed.sh", "/etc/outbox/connect-distributed.properties"]

# Strimzi's worker with the full plugin archive, for spec.image of a KafkaConnect. It keeps the base image's user.
# It follows the other targets, because Docker's classic builder also builds every stage before its target.
FROM ${STRIMZI_IMAGE} AS strimzi
COPY --from=plugin / /opt/kafka/plugins/

# The default target.
FROM connect
