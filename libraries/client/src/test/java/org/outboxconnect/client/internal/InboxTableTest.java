package org.outboxconnect.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.internal.InboxEntry.Hashes;
import org.outboxconnect.client.internal.InboxTable.Recorded;

class InboxTableTest {

  private final UUID id = new UUID(1, 2);
  private final InMemory table = new InMemory();

  @Test
  void should_report_each_combination_of_id_key_and_type_as_new_once() {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      InMemory inbox = new InMemory();
      Set<UUID> applied = new HashSet<>();
      for (int poll = 0; poll < 8; poll++) {
        List<InboxEntry> entries = new ArrayList<>();
        for (int size = random.nextInt(6); entries.size() < size; ) {
          UUID shared = new UUID(0, random.nextInt(3));
          InboxEntry entry = entry(shared, "k" + random.nextInt(3), "t" + random.nextInt(2));
          // Only a redrive, which takes one record at a time, knows of a reuse beforehand.
          entries.add(size == 1 && random.nextBoolean() ? entry.reused() : entry);
        }
        List<Boolean> expected = entries.stream().map(each -> applied.add(each.ownId())).toList();

        List<Recorded> recorded = inbox.record(entries);

        assertThat(recorded).as("seed %d", seed).map(Recorded::isNew).isEqualTo(expected);
        recorded.forEach(each -> assertThat(inbox.rows).containsKey(each.entry().rowId()));
      }
    }
  }

  @Test
  void should_let_a_missing_hash_match_everything() {
    UUID typeless = new UUID(3, 4);
    UUID typed = new UUID(5, 6);
    table.record(
        List.of(InboxEntry.unique(id), entry(typeless, "a", null), entry(typed, "a", "Placed")));

    assertThat(
            table.record(
                List.of(
                    entry(id, "a", "Placed"),
                    entry(typeless, "a", "Placed"),
                    entry(typed, "a", null),
                    InboxEntry.unique(typed),
                    InboxEntry.ofKeyText(typed, "another form", "Placed"))))
        .noneMatch(Recorded::isNew);
    assertThat(table.record(List.of(entry(id, "a", "Placed").reused()))).allMatch(Recorded::isNew);
  }

  @Test
  void should_fail_if_the_row_that_has_refused_an_insert_cannot_be_read() {
    table.record(List.of(InboxEntry.unique(id)));
    table.invisible.add(id);

    assertThatThrownBy(() -> table.record(List.of(entry(id, "a", "Placed"))))
        .isInstanceOf(IllegalStateException.class);
  }

  private static InboxEntry entry(UUID id, String key, String type) {
    return InboxEntry.of(id, key.getBytes(UTF_8), type);
  }

  private static final class InMemory implements InboxTable<RuntimeException> {
    final Map<UUID, Hashes> rows = new HashMap<>();
    final Set<UUID> invisible = new HashSet<>();

    @Override
    public Set<UUID> insert(List<InboxEntry> entries) {
      assertThat(entries).map(InboxEntry::id).doesNotHaveDuplicates();
      Set<UUID> refused = new HashSet<>();
      for (InboxEntry entry : entries) {
        if (rows.containsKey(entry.ownId())
            || rows.putIfAbsent(entry.id(), entry.hashes()) != null) {
          refused.add(entry.id());
        }
      }
      return refused;
    }

    @Override
    public Map<UUID, Hashes> read(List<UUID> ids) {
      Map<UUID, Hashes> found = new HashMap<>(rows);
      found.keySet().removeIf(each -> !ids.contains(each) || invisible.contains(each));
      return found;
    }

    @Override
    public RuntimeException conflict(String problem) {
      return new IllegalStateException(problem);
    }
  }
}
