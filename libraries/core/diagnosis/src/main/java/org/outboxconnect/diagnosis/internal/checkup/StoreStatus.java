package org.outboxconnect.diagnosis.internal.checkup;

import java.util.List;
import org.outboxconnect.diagnosis.internal.sample.RelayStatus;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;

/**
 * Converts the status that a store's {@link OutboxAdmin} reports into a {@link RelayStatus}, which
 * is the input of the rules that diagnose an outbox.
 */
public final class StoreStatus {

  private StoreStatus() {}

  /**
   * Converts the status of one outbox. Several fields of the result, such as {@code slots} and
   * {@code heartbeatAge}, apply only to PostgreSQL, and are always left empty. The fields {@code
   * problem} and {@code possibleGap} are empty too. For PostgreSQL, {@link OutboxAdmin} reports
   * their content separately, as findings.
   */
  public static RelayStatus of(String table, OutboxAdmin.Status status) {
    OutboxAdmin.Relay relay = status.relay();
    ParkedEvents.Parked parked = status.oldestParked();
    return new RelayStatus(
        "",
        table,
        relay.kind(),
        List.of(),
        status.oldestAge(),
        relay.reportsProgress() ? status.delay() : null,
        null,
        new RelayStatus.Parked(
            status.parked(),
            parked == null ? "" : parked.id(),
            parked == null ? "" : parked.reason(),
            false),
        new RelayStatus.Errors(status.publishErrors(), status.lastError(), status.lastErrorAge()),
        relay.quarantined(),
        null,
        null,
        relay.problemCode(),
        status.instances().stream().map(Object::toString).toList(),
        "",
        null);
  }
}
