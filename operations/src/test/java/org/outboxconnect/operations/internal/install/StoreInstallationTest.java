package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;

class StoreInstallationTest {
  @ParameterizedTest
  @ValueSource(strings = {"install", "uninstall"})
  void should_refuse_connect_before_it_contacts_the_store(String command) {
    Ctl.Result result =
        Ctl.PLAIN.run(command, "--url=mysql://127.0.0.1:1/shop", "--connect=127.0.0.1:1", "--yes");

    assertThat(result.exits(2).err()).contains("a connector only for PostgreSQL", "omit --connect");
  }
}
