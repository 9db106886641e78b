package org.outboxconnect.schema.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Queries;

/**
 * Lists the objects in one schema whose names the migrations of Outbox Connect use. Such an object
 * was created either by those migrations or by the user. This class tells the two kinds of object
 * apart, and finds the user's objects that would obstruct a migration.
 *
 * @param installed the version of {@code part} (the outbox or the inbox) that is installed in the
 *     schema; 0 if that part is not installed
 */
public record Namesakes(SchemaPart part, String schema, int installed, List<SchemaObject> objects) {

  /**
   * The names of the write functions. The SQL function that generates them fails if a user's
   * function overloads one of these names, because the overload could receive calls that are meant
   * to write an event.
   */
  private static final List<String> WRITERS =
      List.of("outbox_write", "outbox_append", "outbox_emit");

  /**
   * The version of the last migration that fails if it cannot generate the write functions. Later
   * migrations only raise a warning in that case.
   */
  private static final int LAST_TO_NEED_WRITERS = 18;

  private static final String FOREIGN_WRITERS =
      """
      SELECT proname, %s FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pronamespace
      WHERE nspname = ?::name AND proname = ANY ('{%s}') AND prosrc !~ '-- Made by outbox_create'
      """
          .formatted(SchemaObject.ARGUMENTS, String.join(",", WRITERS));

  private static final Pattern BODIES_AND_COMMENTS =
      Pattern.compile(
          "(?ms)(\\$(?:function|procedure)\\$).*?\\1|--[^\n]*|\\bIS\\s+'.*?';$|phrases CONSTANT.*?]];");

  /** Searches the catalog for a schema's objects whose names the migrations use. */
  public static Namesakes read(Connection connection, SchemaPart part, String schema, int installed)
      throws SQLException {
    List<String> names = part.history().created().stream().map(SchemaObject::name).toList();
    List<SchemaObject> found =
        SchemaObject.named(connection, names).getOrDefault(schema, List.of());
    List<SchemaObject> objects = new ArrayList<>(found);
    if (part == SchemaPart.OUTBOX) {
      objects.addAll(
          Queries.query(
              connection,
              FOREIGN_WRITERS,
              row ->
                  new SchemaObject(
                      SchemaObject.Kind.FUNCTION, row.getString(1), row.getString(2), List.of()),
              schema));
    }
    return new Namesakes(part, schema, installed, objects);
  }

  /** The objects that the installed migrations have created. */
  public List<SchemaObject> ours() {
    return objects.stream().filter(this::isOurs).toList();
  }

  /** The objects that the installed migrations have not created. */
  public List<SchemaObject> foreign() {
    return objects.stream().filter(object -> !isOurs(object)).toList();
  }

  private boolean isOurs(SchemaObject object) {
    if (installed == 0) {
      // Nothing is installed, so an object can be ours only if it is left over from an earlier
      // installation. Routines and a view remain if a tool drops all tables.
      return (object.isRoutine() || object.kind() == SchemaObject.Kind.VIEW)
          && SchemaHistory.knows(object);
    }
    return part.history().created(0, installed).stream().anyMatch(object::matches);
  }

  /**
   * Returns the user's objects that would make the missing migrations fail, or that those
   * migrations would change.
   */
  public List<SchemaObject> obstacles() {
    List<SchemaObject> missing = part.history().created(installed, part.latest());
    List<String> seized = seizedNames();
    Set<String> unique = new HashSet<>(namesWithoutArguments());
    if (installed < LAST_TO_NEED_WRITERS) {
      unique.addAll(WRITERS);
    }
    if (installed == 0) {
      unique.remove("outbox_emit"); // Only the migrations generate it.
    }
    return foreign().stream()
        .filter(object ->
            missing.stream().anyMatch(object::blocks)
                || (object.isRoutine() && unique.contains(object.name()))
                || (object.kind() != SchemaObject.Kind.TYPE && seized.contains(object.name())))
        .toList();
  }

  /**
   * Returns the names that a user's object must not have, because an upgrade would change that
   * object's owner and privileges.
   *
   * <p>Only the early outbox migrations make such changes. The early migrations are those with an
   * entry in {@link SchemaPart#markers}. Each early migration sets the owner and privileges of the
   * relations and routines that it creates, but it finds those objects by name alone. The migration
   * therefore also changes a user's object that has the same name. A new installation does not run
   * the early migrations, so the result is empty if nothing is installed.
   */
  private List<String> seizedNames() {
    if (installed == 0 || part == SchemaPart.INBOX) {
      return List.of();
    }
    Stream<String> introduced =
        part.history().created(installed, part.markers().size()).stream()
            .filter(object -> object.isRoutine() || object.isTableOrView())
            .map(SchemaObject::name);
    // Migration V17 only replaces the function outbox_discard, but it also changes the owner and
    // privileges of a user's object with that name.
    return Stream.concat(introduced, installed < 17 ? Stream.of("outbox_discard") : Stream.empty())
        .toList();
  }

  /**
   * Returns the names of the routines that a migration refers to without an argument list. Such a
   * migration fails if the routine has an overload. This method searches only the early migrations
   * (see {@link #seizedNames}), and skips those that are already applied.
   */
  private Set<String> namesWithoutArguments() {
    if (installed == 0 || part == SchemaPart.INBOX) {
      return Set.of();
    }
    List<String> routines =
        ours().stream().filter(SchemaObject::isRoutine).map(SchemaObject::name).toList();
    return part.history().fileNames().stream()
        .limit(part.markers().size())
        .skip(installed)
        .map(file ->
            BODIES_AND_COMMENTS
                .matcher(SchemaFiles.read("migrations/outbox/" + file))
                .replaceAll(""))
        .flatMap(sql -> Pattern.compile("outbox_\\w++(?![(.])").matcher(sql).results())
        .map(MatchResult::group)
        .filter(routines::contains)
        .collect(Collectors.toSet());
  }

  /**
   * Throws if one of the user's objects obstructs the missing migrations; see {@link #obstacles}.
   */
  public void requireNoObstacle() throws NameTakenException {
    List<SchemaObject> obstacles = obstacles();
    if (obstacles.isEmpty()) {
      return;
    }
    throw new NameTakenException(
        "Schema [%s] already has your %s, and the %s needs %s. Nothing was changed"
            .formatted(
                schema,
                obstacles.stream().map(SchemaObject::toString).collect(Collectors.joining(", ")),
                installed == 0 ? part : "upgrade of the " + part,
                obstacles.size() == 1 ? "that name" : "those names"),
        installed == 0
            ? "rename each of them, or install into another schema, such as outbox_connect"
            : "rename each of them or move it to another schema, and upgrade again",
        obstacles.get(0).kind());
  }
}
