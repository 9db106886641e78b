package org.outboxconnect.monitor.internal.canary;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;
import org.outboxconnect.monitor.internal.config.CanaryConfig;
import org.outboxconnect.stack.process.Wait;

class KafkaArrivalsTest {

  @TempDir Path folder;

  @Test
  void should_name_the_class_and_the_cure_when_only_some_of_the_jars_are_in_lib() throws Exception {
    URL[] withoutSlf4j =
        Stream.of(Arrivals.class, SmallThreads.class, KafkaConsumer.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (URLClassLoader lib =
        new URLClassLoader(withoutSlf4j, ClassLoader.getPlatformClassLoader())) {
      Object arrivals = arrivals(lib);
      Wait.require(
          "the problem",
          Duration.ofSeconds(20),
          () -> call(arrivals, "problem").toString().contains("org/slf4j/"));
      assertThat(call(arrivals, "problem").toString())
          .contains("Cannot read from Kafka: class org/slf4j/", "[Hint: put the jars of");
      call(arrivals, "close");
    }
  }

  private Object arrivals(ClassLoader lib) throws Exception {
    Path properties = Files.writeString(folder.resolve("p"), "bootstrap.servers=127.0.0.1:1");
    Class<?> config = lib.loadClass(CanaryConfig.Kafka.class.getName());
    Object kafka =
        config.getConstructor(Path.class, String.class).newInstance(properties, "outbox.message");
    Method of =
        lib.loadClass(Arrivals.class.getName())
            .getDeclaredMethod("of", config, InstantSource.class);
    of.setAccessible(true); // the type is of no concern to other packages
    return of.invoke(null, kafka, InstantSource.system());
  }

  private static Object call(Object arrivals, String name) throws Exception {
    Method method = arrivals.getClass().getDeclaredMethod(name);
    method.setAccessible(true);
    return Optional.ofNullable(method.invoke(arrivals));
  }
}
