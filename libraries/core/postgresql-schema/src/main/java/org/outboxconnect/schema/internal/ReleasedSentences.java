package org.outboxconnect.schema.internal;

import java.util.List;
import java.util.Map;

/**
 * Derives a problem's code, such as {@code slot_missing}, from the text in the column {@code
 * problem} of the view {@code outbox_status}. That is needed for schema versions V7 to V11, in
 * which the view has no column {@code problem_code}. Those versions are released and cannot change,
 * so this class's list of their phrases is complete.
 */
final class ReleasedSentences {

  private static final List<Map.Entry<String, String>> CODE_BY_PHRASE =
      List.of(
          Map.entry(". Run admin/1_roles.sql for it.", "not_owned"),
          Map.entry("because its adoption has not finished.", "adoption_unfinished"),
          Map.entry("because its trigger is missing or disabled.", "adoption_trigger_missing"),
          Map.entry(" is switching between relays,", "relay_switching"),
          Map.entry(" is polled, but slot \"", "polled_with_slot"),
          Map.entry("because its slot has been retired.", "slot_retired"),
          Map.entry("\" is temporary.", "slot_temporary"),
          Map.entry("\" does not use the plugin pgoutput.", "slot_plugin"),
          Map.entry("\" is lost: ", "slot_invalidated"),
          Map.entry("\" is still being created.", "slot_incomplete"),
          Map.entry("\" may be undecodable, and ", "slot_in_repair"),
          Map.entry("\" is undecodable: ", "slot_undecodable"),
          Map.entry("\" may be undecodable: ", "slot_unproven"),
          Map.entry("\" does not publish exactly the inserts of ", "publication_filter"),
          Map.entry("\" does not publish all inserts of ", "publication_incomplete"),
          Map.entry("\" with a publication other than \"", "publication_unread"),
          Map.entry("because its publication lacks outbox_heartbeat.", "heartbeat_unpublished"),
          Map.entry(" unpublished rows that its slot may have missed.", "rows_missed"),
          // These two entries must come last, because the first match wins, and the other sentences
          // about slots and publications contain the same phrases.
          Map.entry("because slot \"", "slot_missing"),
          Map.entry("because publication \"", "publication_missing"));

  private ReleasedSentences() {}

  static String codeOf(String problem) {
    return CODE_BY_PHRASE.stream()
        .filter(entry -> problem.contains(entry.getKey()))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse("unknown");
  }
}
