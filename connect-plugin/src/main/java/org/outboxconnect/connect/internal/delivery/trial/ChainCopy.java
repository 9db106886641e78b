package org.outboxconnect.connect.internal.delivery.trial;

import static org.outboxconnect.connect.internal.delivery.worker.WorkerPlugins.enter;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.worker.WorkerPlugins;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A second set of instances of a connector's SMTs and converters. A task runs a record through this
 * copy, without sending the record, to learn whether and why the record fails.
 *
 * <p>The instances that Connect uses cannot serve that purpose. Connect does not show their
 * exceptions to the task, and retrying a record on those instances can fail the task.
 *
 * <p>The copy leaves out a converter that is configured only in the worker's properties, because
 * the task cannot see those properties.
 */
final class ChainCopy implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ChainCopy.class);

  /** Applies one SMT or converter. It returns null for a record that it drops. */
  private interface Step extends BiFunction<SourceRecord, Headers, @Nullable SourceRecord> {}

  /** Creates and configures one SMT or converter, and adds a {@link Step} that applies it. */
  private interface Setup {
    void run() throws ReflectiveOperationException;
  }

  private final ConnectorModel connector;
  private final Deque<Setup> missing = new ArrayDeque<>();
  private final List<Object> plugins = new ArrayList<>();
  private final List<Step> steps = new ArrayList<>();

  ChainCopy(ConnectorModel connector) {
    this.connector = connector;
    connector.transforms().forEach(smt -> missing.add(() -> addSmt(smt)));
    missing.add(this::addHeaderConverter);
    missing.add(() -> addConverter("key.converter", true));
    missing.add(() -> addConverter("value.converter", false));
  }

  Optional<Throwable> failureOf(SourceRecord given) {
    Headers headers = new ProducerRecord<>("", "").headers();
    try {
      SourceRecord record = given;
      for (int i = 0; record != null && i < steps.size(); i++) {
        record = steps.get(i).apply(record, headers);
      }
      return Optional.empty();
    } catch (Throwable e) {
      return Optional.of(e);
    }
  }

  /**
   * Creates and configures the SMTs and converters that this copy does not have yet. If one of
   * these plugins fails, this method throws, and the next call tries again with a new instance of
   * that plugin.
   *
   * <p>The failed instance is dropped without being closed. All instances of a plugin may share
   * resources, so closing the failed instance could break the instance that Connect is using.
   */
  void configure() throws ReflectiveOperationException {
    while (!missing.isEmpty()) {
      int configured = plugins.size();
      try {
        missing.getFirst().run();
      } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
        plugins.subList(configured, plugins.size()).clear();
        throw e;
      }
      missing.removeFirst();
    }
  }

  @SuppressWarnings("unchecked") // Connect casts its SMTs and predicates in the same unchecked way.
  private void addSmt(Plugin smt) throws ReflectiveOperationException {
    var transformation = (Transformation<SourceRecord>) create(smt.setting("type", ""));
    transformation.configure(smt.settings());
    if (smt.predicate().alias().isEmpty()) {
      steps.add((record, headers) -> enter(transformation).apply(record));
      return;
    }
    var predicate = (Predicate<SourceRecord>) create(smt.predicate().setting("type", ""));
    predicate.configure(smt.predicate().settings());
    boolean negate = Boolean.parseBoolean(smt.setting("negate", ""));
    steps.add((record, headers) ->
        enter(predicate).test(record) == negate ? record : enter(transformation).apply(record));
  }

  private void addHeaderConverter() throws ReflectiveOperationException {
    String key = "header.converter";
    var converter =
        (HeaderConverter) create(connector.setting(key, SimpleHeaderConverter.class.getName()));
    Map<String, String> settings = settingsOf(key);
    settings.put("converter.type", "header");
    converter.configure(settings);
    steps.add((record, headers) -> {
      enter(converter);
      for (Header one : record.headers()) {
        headers.add(
            one.key(),
            converter.fromConnectHeader(record.topic(), one.key(), one.schema(), one.value()));
      }
      return record;
    });
  }

  private void addConverter(String key, boolean isKey) throws ReflectiveOperationException {
    if (connector.setting(key, "").isEmpty()) {
      return;
    }
    var converter = (Converter) create(connector.setting(key, ""));
    converter.configure(settingsOf(key), isKey);
    steps.add((record, headers) -> {
      enter(converter);
      if (isKey) {
        converter.fromConnectData(record.topic(), headers, record.keySchema(), record.key());
      } else {
        converter.fromConnectData(record.topic(), headers, record.valueSchema(), record.value());
      }
      return record;
    });
  }

  private Map<String, String> settingsOf(String converter) {
    Map<String, String> own = new HashMap<>();
    for (Map.Entry<String, String> setting : connector.settings().entrySet()) {
      if (setting.getKey().startsWith(converter + ".")) {
        own.put(setting.getKey().substring(converter.length() + 1), setting.getValue());
      }
    }
    return own;
  }

  private Object create(String type) throws ReflectiveOperationException {
    Object plugin = WorkerPlugins.create(type);
    plugins.add(plugin);
    return plugin;
  }

  @Override
  public void close() {
    for (Object plugin : plugins) {
      try {
        if (plugin instanceof AutoCloseable open) {
          enter(open).close();
        }
      } catch (Exception e) {
        LOG.debug("Cannot close the copy of {}: {}", plugin.getClass(), e.getClass().getName());
      }
    }
  }
}
