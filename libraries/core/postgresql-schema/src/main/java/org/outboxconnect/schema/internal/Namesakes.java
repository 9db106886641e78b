package org.outboxconnect.schema.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The objects in one schema that have one of our names, whether they are ours or the user's.
 *
 * @param installed the version of the part in that schema; 0 for none
 */
public record Namesakes(SchemaPart part, String schema, int installed, List<SchemaObject> objects) {

  /** Reads them from the catalog. */
  public static Namesakes read(Connection connection, SchemaPart part, String schema, int installed)
      throws SQLException {
    List<String> names = part.history().created().stream().map(SchemaObject::name).toList();
    List<SchemaObject> found =
        SchemaObject.named(connection, names).getOrDefault(schema, List.of());
    return new Namesakes(part, schema, installed, found);
  }

  /** Those that the installed migrations have created. */
  public List<SchemaObject> ours() {
    return objects.stream().filter(this::isOurs).toList();
  }

  /** All others. */
  public List<SchemaObject> foreign() {
    return objects.stream().filter(object -> !isOurs(object)).toList();
  }

  private boolean isOurs(SchemaObject object) {
    if (installed == 0) { // routines remain after a tool has dropped all tables
      return object.isRoutine() && SchemaHistory.knows(object);
    }
    return part.history().created(0, installed).stream().anyMatch(object::matches);
  }

  /** The user's objects that would make the missing migrations fail, or that they would change. */
  public List<SchemaObject> obstacles() {
    List<SchemaObject> missing = part.history().created(installed, part.latest());
    List<String> seized = seizedNames();
    return foreign().stream()
        .filter(
            object ->
                missing.stream().anyMatch(object::blocks)
                    || (object.kind() != SchemaObject.Kind.TYPE && seized.contains(object.name())))
        .toList();
  }

  /**
   * The outbox migrations that have a marker change the owner and privileges of every relation and
   * routine with a name that they introduce. A new installation does not run them.
   */
  private List<String> seizedNames() {
    if (installed == 0 || part == SchemaPart.INBOX) {
      return List.of();
    }
    Stream<String> introduced =
        part.history().created(installed, part.markers().size()).stream()
            .filter(object -> object.isRoutine() || object.isTableOrView())
            .map(SchemaObject::name);
    // V17 also lists one function that it only replaces.
    return Stream.concat(introduced, installed < 17 ? Stream.of("outbox_discard") : Stream.empty())
        .toList();
  }

  /** Refuses if there are {@link #obstacles}. */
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
            ? "install into another schema, such as outbox_connect"
            : "rename each of them or move it to another schema, and upgrade again",
        obstacles.get(0).kind());
  }
}
