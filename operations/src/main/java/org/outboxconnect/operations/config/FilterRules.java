package org.outboxconnect.operations.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.apache.kafka.common.config.ConfigValue;
import org.outboxconnect.connect.internal.cdc.CdcValidation;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;
import org.outboxconnect.contract.internal.connector.Plugin;

/**
 * Checks Debezium's table and column filters. A connector file does not say which table is the
 * outbox, so the rules assume that the tables named in {@code table.include.list} are outboxes. If
 * that list names no table, they assume {@code public.outbox}.
 */
final class FilterRules {

  private static final String INCLUDE = "table.include.list";
  private static final String EXCLUDE = "table.exclude.list";
  private static final String DEFAULT_OUTBOX = "public.outbox";
  private static final String LOST = "Debezium drops the events of the tables that it leaves out";
  private static final Pattern PLAIN_NAME = Pattern.compile("\\w+\\\\?\\.\\w+");

  private FilterRules() {}

  static void check(Setup setup) {
    List<String> named =
        setup.list(INCLUDE).stream()
            .filter(PLAIN_NAME.asMatchPredicate())
            .map(name -> name.replace("\\", ""))
            .toList();
    syntax(setup);
    tables(setup, named);
    if (setup.kind == Kind.DEBEZIUM) {
      otherTables(setup);
      columns(setup, named.isEmpty() ? DEFAULT_OUTBOX : named.get(0));
    }
  }

  private static void syntax(Setup setup) {
    for (String key : List.of(INCLUDE, EXCLUDE, "schema.include.list", "schema.exclude.list")) {
      try {
        setup.list(key).forEach(Pattern::compile);
      } catch (PatternSyntaxException e) {
        setup.error(
            "outbox-filtered", key, "it is not a list of regular expressions", "correct it");
      }
    }
    if (setup.kind == Kind.DEBEZIUM && setup.has(INCLUDE) && setup.has(EXCLUDE)) {
      setup.error(
          "outbox-filtered",
          EXCLUDE,
          "Debezium rejects it together with " + INCLUDE,
          "remove one of them");
    }
  }

  private static void tables(Setup setup, List<String> named) {
    if (setup.list(INCLUDE).stream().anyMatch(entry -> entry.matches("\\^?[\\w-]+\\$?"))) {
      setup.error(
          "table-without-schema",
          INCLUDE,
          "Debezium matches schema.table, so this selects no table",
          "add the schema, as in public.outbox");
    }
    Map<String, String> known = new HashMap<>(setup.config);
    known.keySet().removeIf(setup::isReference);
    setup.rejected("outbox-filtered", CdcValidation.validateFilters(known, named));
    if (!named.isEmpty() && (!setup.usesOurSchema() || setup.is(INCLUDE, ".*outbox.*"))) {
      return;
    }
    for (ConfigValue value :
        CdcValidation.validateFilters(known, List.of(DEFAULT_OUTBOX)).configValues()) {
      String key = value.name();
      if (!setup.hasError(key)
          && (key.contains("exclude") || (setup.usesOurSchema() && !setup.is(key, ".*outbox.*")))) {
        setup.report(
            key.equals(EXCLUDE) || setup.is(key, "\\.[*+]"),
            "outbox-filtered",
            key,
            "it leaves out " + DEFAULT_OUTBOX + ", and " + LOST,
            setup.isOneTable()
                ? "remove it, unless your table has another name"
                : "remove it, or let outboxctl doctor compare it with the database");
      }
    }
  }

  private static void otherTables(Setup setup) {
    boolean filtered = setup.has(INCLUDE) || setup.has(EXCLUDE);
    boolean unconditional =
        setup
            .model
            .transform(Plugin.ROUTER)
            .filter(router -> !setup.has(router.key("predicate")))
            .isPresent();
    if (setup.isOneTable()) {
      // Require a table filter only if Debezium creates the publication. The SQL script of the
      // one-table setup creates a publication that contains only the outbox table, so a connector
      // that uses that publication needs no filter.
      if (!filtered && setup.isNot("publication.autocreate.mode", "disabled|no_tables")) {
        setup.error(
            "tables-not-limited",
            INCLUDE,
            "the first row of any other captured table fails the task",
            "list the outbox table, or set publication.autocreate.mode=disabled");
      }
    } else if (!filtered && unconditional) {
      setup.report(
          !setup.is("publication.autocreate.mode", "disabled"),
          "tables-not-limited",
          INCLUDE,
          "the first row of any other captured table fails the task",
          "list the outbox table");
    }
  }

  private static void columns(Setup setup, String table) {
    List<String> needed =
        new ArrayList<>(setup.usesOurSchema() ? List.of("event_type", "headers") : List.of());
    setup
        .model
        .transform(Plugin.ROUTER)
        .ifPresent(router ->
            RouterRules.OUR_COLUMNS
                .keySet()
                .forEach(key -> needed.add(setup.value(router.key(key)))));
    for (String key : setup.config.keySet()) {
      if (key.matches("column\\.((in|ex)clude\\.list|mask\\..*|truncate\\..*)")
          && !setup.value(key).isEmpty()) {
        boolean harmsEvents =
            needed.stream()
                .anyMatch(column ->
                    matchesColumn(setup, key, table, column) != key.equals("column.include.list"));
        setup.report(
            harmsEvents,
            "columns-altered",
            key,
            harmsEvents
                ? "it removes or alters a column of every event"
                : "it must not match a column of an event",
            "remove it");
      }
    }
  }

  private static boolean matchesColumn(Setup setup, String key, String table, String column) {
    return setup.lists(key, table + "." + column)
        || setup.list(key).stream()
            .anyMatch(entry -> entry.contains("outbox") && entry.endsWith("." + column));
  }
}
