package org.outboxconnect.spring.internal.producer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ProducerFactory;

/**
 * Captures the settings of the producer that this thread has just created. This class intercepts no
 * records. It is registered as an interceptor only because a new producer passes its settings to
 * each of its interceptors.
 *
 * <p>{@link Routing} is a post-processor of the producer factory. It wraps each new producer, and
 * needs that producer's settings. It cannot simply read them from the factory. A {@code
 * KafkaTemplate} that overrides settings creates its producers from a copy of the factory, and the
 * copy shares the original factory's {@code Routing}. That {@code Routing} refers only to the
 * original factory, whose settings lack the overrides.
 */
public final class ProducerSettingsProbe implements ProducerInterceptor<Object, Object> {
  private static final String KEY = ProducerConfig.INTERCEPTOR_CLASSES_CONFIG;
  private static final ThreadLocal<@Nullable Map<String, Object>> LAST = new ThreadLocal<>();

  /** Kafka's producer calls this constructor by reflection. */
  public ProducerSettingsProbe() {}

  static void addTo(ProducerFactory<?, ?> factory) {
    List<Object> interceptors = others(factory.getConfigurationProperties());
    interceptors.add(ProducerSettingsProbe.class);
    factory.updateConfigs(Map.of(KEY, interceptors));
  }

  private static List<Object> others(Map<String, ?> settings) {
    List<Object> interceptors = new ArrayList<>();
    if (ConfigDef.parseType(KEY, settings.get(KEY), ConfigDef.Type.LIST)
        instanceof List<?> listed) {
      interceptors.addAll(listed);
    }
    interceptors.remove(ProducerSettingsProbe.class);
    return interceptors;
  }

  /**
   * Returns the settings of the producer that this thread has just created, and forgets them. In
   * the returned settings, {@code interceptor.classes} does not list this class. The result is null
   * if the producer was created without this interceptor.
   */
  static @Nullable Map<String, Object> take() {
    Map<String, Object> settings = LAST.get();
    LAST.remove();
    return settings;
  }

  @Override
  public void configure(Map<String, ?> given) {
    Map<String, Object> settings = new HashMap<>(given);
    settings.put(KEY, others(given));
    LAST.set(settings);
  }

  @Override
  public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
    return record;
  }

  @Override
  public void onAcknowledgement(@Nullable RecordMetadata metadata, @Nullable Exception error) {}

  @Override
  public void close() {}
}
