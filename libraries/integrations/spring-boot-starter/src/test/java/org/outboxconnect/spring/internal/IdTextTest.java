package org.outboxconnect.spring.internal;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class IdTextTest {

  /** With the text that Kotlin generates for a data class. */
  static final class OrderId {
    @Override
    public String toString() {
      return "OrderId(value=7)";
    }
  }

  @Test
  void should_keep_the_text_of_a_data_class_and_warn_once() {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    ((Logger) LoggerFactory.getLogger(IdText.class)).addAppender(log);

    assertThat(IdText.of(new OrderId(), () -> "ID")).isEqualTo("OrderId(value=7)");
    IdText.of(new OrderId(), () -> "ID");
    IdText.of("String(a=1)", () -> "ID");

    assertThat(log.list)
        .singleElement()
        .extracting(ILoggingEvent::getFormattedMessage)
        .asString()
        .contains("override fun toString()")
        .doesNotContain("value=7");
  }
}
