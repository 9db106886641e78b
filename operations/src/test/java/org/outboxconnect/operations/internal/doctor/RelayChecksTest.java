package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Answer;
import org.outboxconnect.diagnosis.internal.connect.Connector;

class RelayChecksTest {
  @Test
  void should_report_a_conflict_once_and_only_if_a_relay_is_part_of_it() {
    List<Connector> all =
        List.of(
            reader("a", "own"),
            reader("b", "ours"),
            reader("c", "ours"),
            reader("d", "theirs"),
            reader("e", "theirs"));

    assertThat(RelayChecks.conflictsByRelay(all, new TreeSet<>(Set.of("a", "b", "c"))).entrySet())
        .extracting(found -> found.getValue() + " " + found.getKey().rule())
        .containsExactly("b shared-slot");
  }

  private static Connector reader(String name, String slot) {
    Map<String, String> settings =
        Map.of(
            "connector.class",
            "org.outboxconnect.connect.OutboxCdcSource",
            "slot.name",
            slot,
            "publication.name",
            name,
            "topic.prefix",
            name);
    return new Connector(name, new ConnectorModel(settings), Answer.EMPTY);
  }
}
