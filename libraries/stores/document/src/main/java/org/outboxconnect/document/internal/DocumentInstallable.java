package org.outboxconnect.document.internal;

import java.util.Optional;
import java.util.function.Consumer;
import org.outboxconnect.storeadmin.internal.Installable;

/**
 * Installs and removes a <i>part</i>, which is an outbox or the inbox, according to its {@link
 * Definition}.
 */
abstract class DocumentInstallable<D extends Definition> implements Installable {

  final DocumentAdmin admin;

  DocumentInstallable(DocumentAdmin admin) {
    this.admin = admin;
  }

  abstract D definition(DocumentDatabase database);

  boolean isCurrent(D part) {
    return part.isComplete();
  }

  void install(D part) {
    checked(part).create();
  }

  /**
   * Returns the change that creates the missing objects of this part; empty if nothing is missing.
   *
   * <p>The installation is refused if the application already uses one of the part's collection
   * names for its own data. If the part is not installed yet, this method checks the names at once,
   * without waiting for the change to run. If several parts are installed together, a conflict is
   * thus found before any of them has been created.
   *
   * <p>If the part is installed and only needs an upgrade, the names are not checked until the
   * change runs. The reason is that {@code outboxctl doctor} calls this method too, and may lack
   * the privileges to check the names.
   */
  @Override
  public Optional<Change> installation() {
    return admin.call(database ->
        Optional.of(definition(database))
            .filter(part -> !isCurrent(part))
            .map(part -> change("Create ", isInstalled() ? part : checked(part), this::install)));
  }

  /**
   * Returns the whole installation script, even if the part is already installed. The script is
   * still useful then, because it lists the required privileges, and also indexes whose existence
   * this code cannot check.
   */
  @Override
  public String script() {
    return admin.call(database -> definition(database).script());
  }

  @Override
  public Optional<Change> removal() {
    return admin.call(database ->
        Optional.of(definition(database))
            .filter(Definition::exists)
            .map(part -> change("Remove ", checked(part), current -> checked(current).drop())));
  }

  private D checked(D part) {
    part.requireOurs();
    return part;
  }

  private Change change(String verb, Definition part, Consumer<D> action) {
    return new Change(
        verb + part.summary(),
        part.script(),
        () ->
            admin.call(database -> {
              action.accept(definition(database));
              return true;
            }));
  }
}
