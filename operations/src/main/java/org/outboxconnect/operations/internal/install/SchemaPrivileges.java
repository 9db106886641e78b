package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Checks that the administrator, which is the role that runs {@code outboxctl install}, can use an
 * existing schema and grant privileges on it to other roles. If the administrator cannot, the
 * command is refused before its first change. The check is needed because PostgreSQL only warns
 * when a role without the grant option runs GRANT. Without the check, the missing privilege would
 * cause a failure only in a later step.
 *
 * @param schema the name of the schema, which need not exist
 */
record SchemaPrivileges(PostgresDatabase database, String schema) {

  /**
   * Tells whether a grantee lacks a privilege on the schema, and the administrator cannot grant
   * that privilege. If the grantee does not exist yet, the query checks PUBLIC instead, because a
   * new role starts with the privileges of PUBLIC.
   */
  private static final String CANNOT_GRANT =
      """
      SELECT NOT has_schema_privilege(oid, privilege || ' WITH GRANT OPTION') AND NOT has_schema_privilege(
        coalesce((SELECT rolname FROM pg_roles WHERE rolname = ?), 'public'), oid, privilege)
      FROM pg_namespace, concat(?::text) AS privilege WHERE nspname = ?
      """;

  /** Checks that the administrator can create the schema and tables of a first installation. */
  void requireCreate() throws SQLException {
    String missingGrant =
        database.text(
            "SELECT format('GRANT CREATE ON DATABASE %I TO %I', current_database(), current_user) WHERE NOT has_database_privilege(current_database(), 'CREATE') AND NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = ?)",
            schema);
    if (missingGrant != null) {
      throw CommandException.refused(
          "Role [%s] may not create schema %s. Nothing was changed"
              .formatted(database.url().user(), schema),
          "have the database's owner run `%s`, or name an existing schema with --schema"
              .formatted(missingGrant));
    }
    if (database.holds(
        "SELECT NOT (has_schema_privilege(oid, 'CREATE') AND has_schema_privilege(oid, 'USAGE')) FROM pg_namespace WHERE nspname = ?",
        schema)) {
      throw refusal("may not create tables in schema " + schema);
    }
  }

  /**
   * Checks that the administrator can grant the schema privileges that admin/1_roles.sql gives to
   * these roles.
   */
  void requireFor(Roles roles) throws SQLException {
    requireGrant("CREATE", roles.name("owner"));
    for (String role : roles.names()) {
      requireGrant("USAGE", role);
    }
  }

  void requireGrant(String privilege, String grantee) throws SQLException {
    if (database.holds(CANNOT_GRANT, grantee, privilege, schema)) {
      throw refusal("cannot pass %s on schema %s to %s".formatted(privilege, schema, grantee));
    }
  }

  private CommandException refusal(String problem) throws SQLException {
    String administrator = database.text("SELECT quote_ident(current_user)");
    return CommandException.refused(
        "Role [%s] %s. Nothing was changed".formatted(administrator, problem),
        "have the schema's owner run `GRANT USAGE, CREATE ON SCHEMA %s TO %s WITH GRANT OPTION`"
            .formatted(Sql.identifier(schema), administrator));
  }
}
