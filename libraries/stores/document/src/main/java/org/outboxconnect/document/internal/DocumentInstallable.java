package org.outboxconnect.document.internal;

import java.util.Optional;
import java.util.function.Consumer;
import org.outboxconnect.storeadmin.Installable;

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
   * Returns the change that creates what is missing, if anything is. For a new part, this method
   * checks at once for name clashes with the application's own collections, so that a plan with
   * several parts is refused before its first change. For an upgrade, that check waits until the
   * change runs, because {@code outboxctl doctor} calls this method too, with fewer privileges.
   */
  @Override
  public Optional<Change> installation() {
    return admin.call(
        database ->
            Optional.of(definition(database))
                .filter(part -> !isCurrent(part))
                .map(
                    part ->
                        change("Create ", isInstalled() ? part : checked(part), this::install)));
  }

  /**
   * Returns the whole script, even if the part is installed, because the script also lists the
   * required privileges, and indexes whose existence we cannot check.
   */
  @Override
  public String script() {
    return admin.call(database -> definition(database).script());
  }

  @Override
  public Optional<Change> removal() {
    return admin.call(
        database ->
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
            admin.call(
                database -> {
                  action.accept(definition(database));
                  return true;
                }));
  }
}
