package org.outboxconnect.sql.internal.admin;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.sql.internal.Installation;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.Installable;

/** Creates and drops the tables of an outbox or the inbox. */
abstract class SqlInstallable implements Installable {

  final SqlAdmin admin;
  final Table table;
  final Installation installation;

  SqlInstallable(SqlAdmin admin, Table table, boolean isInbox) {
    this.admin = admin;
    this.table = table;
    this.installation = new Installation(table, isInbox);
  }

  @Override
  public boolean isInstalled() {
    return admin.call(installation::version) > 0;
  }

  @Override
  public Optional<Change> installation() {
    return admin.call(installation::isCurrent)
        ? Optional.empty()
        : Optional.of(
            new Change(
                (isInstalled() ? "Upgrade" : "Create") + " the tables of " + table,
                script(admin.call(installation::statements)),
                () -> admin.call(installation::migrate)));
  }

  @Override
  public Optional<Change> removal() {
    List<String> statements = admin.call(installation::removal);
    Runnable drop =
        () ->
            admin
                .call(installation::removal)
                .forEach(statement -> admin.call(sql -> sql.update(statement)));
    return statements.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Change(admin.call(installation::describeRemoval), script(statements), drop));
  }

  private static String script(List<String> statements) {
    return String.join(";\n", statements) + ";\n";
  }

  /**
   * Counts the rows of a table that match a condition; 0 if an interrupted removal has already
   * dropped the table.
   */
  long countIfExists(Table counted, String condition) {
    return admin.call(sql ->
        installation.existing(sql).contains(counted)
            ? sql.number("SELECT count(*) FROM " + counted + condition).orElseThrow()
            : 0L);
  }
}
