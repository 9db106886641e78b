package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Workers with OpenTelemetry's interceptor or agent, and with Strimzi's metrics reporter. */
@Tag("extended")
class InstrumentedWorkerIT {

  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String SPAN = "b7ad6b7169203331";
  private static final String TRACEPARENT = "00-" + TRACE + "-" + SPAN + "-01";
  private static final String NO_EXPORTERS =
      " -Dotel.traces.exporter=none -Dotel.metrics.exporter=none -Dotel.logs.exporter=none";
  private static final String INTERCEPTOR =
      "io.opentelemetry.instrumentation.kafkaclients.v2_6.TracingProducerInterceptor";
  private static final String REPORTER =
      "io.strimzi.kafka.metrics.prometheus.ClientMetricsReporter";
  private static final String INTERCEPTORS = "producer.override.interceptor.classes";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private TopicFaults faults;

  @BeforeEach
  void reset() throws Exception {
    faults = new TopicFaults(PIPELINE);
  }

  @Test
  void should_keep_the_trace_and_report_missing_metrics_when_set_up_as_by_strimzi()
      throws Exception {
    Map<String, String> lines =
        Map.of(
            "producer.interceptor.classes",
            INTERCEPTOR,
            "producer.metric.reporters",
            "org.apache.kafka.common.metrics.JmxReporter," + REPORTER,
            "producer.prometheus.metrics.reporter.listener.enable",
            "false");
    String options = "-Dotel.java.global-autoconfigure.enabled=true" + NO_EXPORTERS;
    try (FurtherWorker worker = new FurtherWorker(PIPELINE, "Intercepted", lines);
        ConnectCluster connect =
            worker
                .connectVersion("instrumented")
                .environment("JAVA_TOOL_OPTIONS", options)
                .start()) {
      ConnectorFile polling = polling("");
      relayWithEach(
          connect,
          "Intercepted",
          polling
              .with(INTERCEPTORS, polling.value(INTERCEPTORS) + "," + INTERCEPTOR)
              .with("producer.override.metric.reporters", REPORTER),
          preset("cdc-no-overrides"));

      assertThat(worker.log().lines().filter(line -> line.contains("has no JMX metrics")))
          .isNotEmpty()
          .allMatch(line -> line.contains("[connector-producer-outbox-polling-0]"));
    }
  }

  @Test
  @Tag("soak") // on a busy machine, a worker with the agent takes minutes to start
  void should_keep_the_trace_when_the_worker_has_the_agent() throws Exception {
    try (FurtherWorker worker = withAgent("Agent");
        ConnectCluster connect = worker.start()) {
      relayWithEach(connect, "Agent", polling("-no-overrides"), preset("cdc"));
    }
  }

  private void relayWithEach(
      ConnectCluster connect, String type, ConnectorFile polling, ConnectorFile cdc)
      throws Exception {
    write(type, ".polled");
    connect.rest().create(polling);
    assertWorkersSpanInWritersTrace(type + ".polled");
    connect.rest().stop(polling.name());
    Wait.require(
        "the end of polling",
        GENEROUS,
        () -> connect.rest().status(polling.name()).tasks().isEmpty());

    faults.switchToCdc();
    write(type, ".events");
    connect.rest().create(cdc);
    assertWorkersSpanInWritersTrace(type + ".events");
  }

  private static FurtherWorker withAgent(String group) {
    String agent = "-javaagent:" + System.getProperty("outbox.otel.agent");
    return new FurtherWorker(PIPELINE, group, Map.of())
        .environment("JAVA_TOOL_OPTIONS", agent + NO_EXPORTERS);
  }

  private static ConnectorFile polling(String variant) {
    return preset("polling" + variant).with("topic.pattern", "${aggregate_type}.polled");
  }

  private static ConnectorFile preset(String name) {
    return PIPELINE
        .packagedConnector("outbox-" + name + ".json")
        .with("database.password", CdcPipeline.PASSWORD);
  }

  /** Writes an event with a trace context, and then one without. */
  private static void write(String type, String suffix) throws Exception {
    PIPELINE.stack().broker().createTopic(type + suffix, 1);
    PIPELINE.run(
        """
        SELECT outbox_append('%1$s', 'a', 'Made', '{}'::jsonb,
            '{"traceparent": "%2$s", "tracestate": "shop=1", "baggage": "tenant=7"}'),
          outbox_append('%1$s', 'a', 'Made', '{}'::jsonb)\
        """
            .formatted(type, TRACEPARENT));
  }

  private static void assertWorkersSpanInWritersTrace(String topic) {
    try (TopicReader reader = PIPELINE.reader(topic)) {
      var records = reader.await(2);
      assertThat(TopicReader.headers(records.get(0)))
          .containsOnlyOnce("tracestate=shop=1", "baggage=tenant=7")
          .filteredOn(header -> header.startsWith("traceparent="))
          .singleElement()
          .asString()
          .contains(TRACE)
          .doesNotContain(SPAN);
      assertThat(TopicReader.header(records.get(1), "traceparent")).doesNotContain(TRACE);
    }
  }
}
