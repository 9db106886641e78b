package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import org.outboxconnect.operations.config.Finding;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Outbox;

/**
 * Reports those findings about a connector that can be fixed only by changing the format of its
 * Kafka records.
 *
 * <p>An <i>adopted table</i> is an application's own outbox table. A trigger forwards its new rows
 * to a standard outbox. The events of an adopted table already have consumers, and changing the
 * format could break those consumers. So if the connector relays an adopted table, this class
 * reports the findings only as advice. Advice does not affect the exit code of {@code outboxctl
 * doctor}.
 */
record RecordFormat(Context context, Report report, Relay relay) {

  private static final String ADOPTED =
      "SELECT true FROM outbox_adoptions WHERE outbox_table = to_regclass(?)";
  private static final String ADVICE =
      "Connector [%s] relays an adopted table, and %s. [Hint: keep the setting if the previous relay had it, because a change alters what consumers receive; otherwise %s]";
  private static final String CAUTION =
      "%s. That can change what consumers receive; if they depend on the current format, pass --ignore %s instead";

  boolean covers(Finding finding) {
    return switch (finding.rule()) {
      case "payload-expansion", "payload-quoted", "key-converter", "headers-quoted" -> true;
      case "converter-of-worker" -> true;
      // Leave out a finding about StringConverter or OutboxConverter. These two converters cause a
      // finding only if the record's value is a Connect Struct, which they send as the text
      // "Struct{…}". That text is always a mistake, so the finding must not be reduced to advice.
      case "value-converter" ->
          !relay
              .connector()
              .model()
              .setting(finding.key(), "")
              .matches(".*(String|Outbox)(Converter)?");
      default -> false;
    };
  }

  void add(Finding found) throws SQLException {
    if (hasAdoption()) {
      report.advise(
          found.rule(), ADVICE.formatted(relay.connector(), found.message(), found.hint()));
    } else {
      String fix = CAUTION.formatted(found.hint(), found.rule());
      report.add(
          Relay.subject(relay.connector()),
          new Finding(found.rule(), found.severity(), found.key(), found.message(), fix));
    }
  }

  private boolean hasAdoption() throws SQLException {
    for (Outbox state : relay.outboxes()) {
      if (context.database().holds(ADOPTED, state.table())) {
        return true;
      }
    }
    return false;
  }
}
