package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

class ClassPathTest {

  /** Builds a consumer and inspects its builder, as a framework does with a bean. */
  public static final class Builds implements Callable<Boolean> {
    @Override
    public Boolean call() {
      InboxConsumer.builder()
          .kafka(Map.of("bootstrap.servers", "unused", "group.id", "shipping"))
          .topics("order.events")
          .dataSource(new PGSimpleDataSource())
          .handler((connection, message) -> {})
          .build()
          .close();
      return InboxConsumer.Builder.class.getDeclaredMethods().length > 0;
    }
  }

  @Test
  void should_not_need_open_telemetry() throws Exception {
    assertThat(buildWithout("io.opentelemetry.")).isEqualTo(true);
  }

  @ParameterizedTest
  @ValueSource(strings = {"org.apache.kafka.", "org.apache.kafka.clients.consumer.GroupProtocol"})
  void should_name_the_minimum_version_if_kafka_clients_is_missing_or_old(String hidden) {
    assertThatThrownBy(() -> buildWithout(hidden))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("kafka-clients 3.7 or later");
  }

  private static Object buildWithout(String hidden) throws Exception {
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(new File(entry).toURI().toURL());
    }
    try (URLClassLoader loader =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (name.startsWith(hidden)) {
              throw new ClassNotFoundException(name);
            }
            return super.findClass(name);
          }
        }) {
      return ((Callable<?>) loader.loadClass(Builds.class.getName()).getConstructor().newInstance())
          .call();
    }
  }
}
