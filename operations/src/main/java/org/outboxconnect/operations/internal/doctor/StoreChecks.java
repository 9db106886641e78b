package org.outboxconnect.operations.internal.doctor;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.operations.internal.server.Rules;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.StoreAdmin;

/** The checks that apply to every store. */
final class StoreChecks {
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
              "check --url, or run `outboxctl install`"));
    }
    outboxes.forEach(name -> findings.addAll(Rules.of(name, store.outbox(name).status(), null)));
    return findings;
  }
}
