package org.outboxconnect.spring.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.consumer.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;
import org.springframework.core.SpringVersion;

@Tag("ci")
class BootVersionIT {

  @Test
  void should_run_on_the_versions_that_spring_boot_manages() {
    String boot = System.getProperty("outbox.test.springBoot");
    boolean three = boot.startsWith("3.");

    assertThat(SpringBootVersion.getVersion()).isEqualTo(boot);
    assertThat(SpringVersion.getVersion()).startsWith(three ? "6." : "7.");
    assertThat(Consumer.class.getResource("Consumer.class").toString())
        .contains(three ? "kafka-clients-3." : "kafka-clients-4.");
  }
}
