package org.outboxconnect.rivals;

import java.util.concurrent.ExecutionException;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.boot.builder.SpringApplicationBuilder;

/**
 * What a library gets for one run.
 *
 * @param threads of its executor
 * @param batch events or keys that it reads at a time, if it has such a setting
 */
record Setup(
    DataSource pool, Producer<String, String> producer, String topic, int threads, int batch) {

  /** Waits for the acknowledgement, because the libraries mark an event when this returns. */
  void send(String key, String payload) {
    try {
      producer.send(new ProducerRecord<>(topic, key, payload)).get();
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** A quiet Spring Boot application that has this setup and its pool as beans. */
  SpringApplicationBuilder application(Class<?>... sources) {
    return new SpringApplicationBuilder(sources)
        .properties("spring.main.banner-mode=off")
        .initializers(starting -> {
          starting.getBeanFactory().registerSingleton("dataSource", pool);
          starting.getBeanFactory().registerSingleton("setup", this);
        });
  }
}
