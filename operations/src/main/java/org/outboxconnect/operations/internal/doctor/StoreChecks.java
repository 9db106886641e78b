package org.outboxconnect.operations.internal.doctor;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.server.Rules;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.StoreAdmin;

/** The checks that apply to every store. */
final class StoreChecks {
  private static final String OUTDATED = "schema-outdated";

  private StoreChecks() {}

  static List<Finding> of(StoreAdmin store) {
    List<Finding> findings = new ArrayList<>(store.check());
    findings.addAll(store.inspect());
    List<String> outboxes = store.outboxes();
    if (outboxes.isEmpty() && !store.inbox().isInstalled()) {
      findings.add(
          new Finding(
              true,
              "not-installed",
              "database",
              "The database has neither an outbox nor an inbox",
              "Services cannot write or consume events",
              "check --url, or run `outboxctl install`. If you use the one-table setup, only the monitor checks it; see docs/guides/one-table.md"));
    }
    outboxes.forEach(name -> findings.addAll(Rules.of(name, store.outbox(name).status(), null)));
    return findings;
  }

  /**
   * Recommends an upgrade for each outdated schema. This is only advice, because delivery works on
   * an earlier version, as it must during an upgrade.
   */
  static void versions(StoreAdmin store, Report report) {
    if (report.has(OUTDATED) || report.has("tables-missing")) {
      return;
    }
    if (store instanceof PostgresAdmin postgres) { // all its outboxes share one schema version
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
