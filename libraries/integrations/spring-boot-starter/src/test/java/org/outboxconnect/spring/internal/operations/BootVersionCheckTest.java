package org.outboxconnect.spring.internal.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurationImportListener;
import org.springframework.core.io.support.SpringFactoriesLoader;

class BootVersionCheckTest {

  @ParameterizedTest
  @ValueSource(strings = {"2.7.18", "3.0.13", "3.3.13", "3.4.13"})
  void should_refuse_an_old_version_by_name(String version) {
    assertThatThrownBy(() -> BootVersionCheck.check(version))
        .hasMessageContaining("Spring Boot " + version + " is too old");
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = {"3.5.0", "3.10.0", "4.0.0-M1", "4.2.0"})
  void should_accept_a_newer_or_unknown_version(String version) {
    assertThatCode(() -> BootVersionCheck.check(version)).doesNotThrowAnyException();
  }

  @Test
  void should_be_loaded_by_spring_boot() {
    assertThat(SpringFactoriesLoader.loadFactories(AutoConfigurationImportListener.class, null))
        .hasAtLeastOneElementOfType(BootVersionCheck.class);
  }
}
