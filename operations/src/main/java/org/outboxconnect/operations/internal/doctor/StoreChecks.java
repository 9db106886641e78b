package org.outboxconnect.operations.internal.doctor;

import java.util.List;
import java.util.function.Consumer;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.server.Failing;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.StoreAdmin;

/** The checks of {@code outboxctl doctor} that apply to every kind of database. */
final class StoreChecks {
  private static final String OUTDATED = "schema-outdated";

  private StoreChecks() {}

  /**
   * Runs the checks, and passes each finding to {@code findings} before the next check starts. If a
   * check throws, the caller therefore still has the earlier findings, which often show why that
   * check has failed.
   */
  static void run(StoreAdmin store, Consumer<Finding> findings) {
    store.check().forEach(findings);
    store.inspect().forEach(findings);
    List<String> outboxes = store.outboxes();
    if (outboxes.isEmpty() && !store.inbox().isInstalled()) {
      findings.accept(
          new Finding(
              true,
              "not-installed",
              "database",
              "The database has neither an outbox nor an inbox",
              "Services cannot write or consume events",
              "check --url, or run `outboxctl install`. If you use the one-table setup, do not install, but add --connect; see docs/guides/one-table.md"));
    }
    outboxes.forEach(name -> Failing.of(name, store.outbox(name).status(), null).forEach(findings));
  }

  /**
   * Recommends an upgrade for each outdated schema. This is only advice, and does not affect the
   * exit code. The monitor's rules report a schema that is too old for the CDC connector.
   */
  static void versions(StoreAdmin store, Report report) {
    if (report.has(OUTDATED) || report.has("tables-missing")) {
      return;
    }
    if (store instanceof PostgresAdmin postgres) {
      // On PostgreSQL, all outboxes of an installation share one schema version, so one check
      // covers them all.
      if (postgres.isOutdated()) {
        adviseUpgrade(report, "the outbox", "");
      }
    } else {
      store.outboxes().stream()
          .filter(name -> store.outbox(name).installation().isPresent())
          .forEach(
              name -> adviseUpgrade(report, name, " --outbox " + TerminalText.shellWord(name)));
    }
    if (store.inbox().isInstalled() && store.inbox().installation().isPresent()) {
      adviseUpgrade(report, "the inbox", " --inbox-only");
    }
  }

  private static void adviseUpgrade(Report report, String part, String options) {
    report.advise(
        OUTDATED,
        "The schema of %s is outdated: it lacks changes of this release. [Hint: run `outboxctl install%s` (docs/operations/upgrading.md)]"
            .formatted(part, options));
  }
}
