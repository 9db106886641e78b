package org.outboxconnect.contract.internal.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class JavaAgentTest {

  private final List<String> warnings = new ArrayList<>();

  @Test
  void should_say_nothing_when_there_is_no_agent() {
    assertThat(JavaAgent.find(getClass().getClassLoader(), (text, cause) -> warnings.add(text)))
        .isEmpty();
    assertThat(warnings).isEmpty();
  }

  @Test
  void should_warn_when_an_agent_has_moved_its_api() {
    ClassLoader changedAgent =
        new ClassLoader() {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            return name.endsWith(".OpenTelemetryAgent") ? Object.class : super.findClass(name);
          }
        };

    assertThat(JavaAgent.find(changedAgent, (text, cause) -> warnings.add(text))).isEmpty();
    assertThat(warnings).singleElement().asString().contains("cannot be read");
  }
}
