package org.outboxconnect.spring.internal.publish;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.InvalidEventException;
import org.outboxconnect.client.OutboxException;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.KafkaSendProperties;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.outboxconnect.spring.internal.relay.ManagedRelay;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Fails the start if the outbox refuses a topic of {@code outbox.kafka.topics}, because every send
 * to that topic would fail. The check runs before the listeners and the web server start.
 *
 * <p>The embedded relay needs no check, because it declares the topics itself. Neither do stores
 * other than PostgreSQL, which accept any topic and keep its events until a relay lists it.
 */
record ListedTopicsCheck(BeanFactory beans) implements SmartLifecycle {

  @Override
  public void start() {
    KafkaSendProperties sends = beans.getBeanProvider(KafkaSendProperties.class).getIfAvailable();
    Migrations migrations = beans.getBeanProvider(Migrations.class).getIfUnique();
    if (sends != null
        && migrations != null
        && sends.enabled()
        && !migrations.isOtherDatabase()
        && beans.getBeanProvider(ManagedRelay.class).getIfAvailable() == null
        && beans.getBeanProvider(Outbox.class).getIfUnique() instanceof JdbcOutbox outbox) {
      List<String> refused = refusedBy(outbox, new ExplicitTopics(sends.topics()));
      if (!refused.isEmpty()) {
        throw new IllegalStateException(
            "No relay accepts %s of outbox.kafka.topics, so every such send would fail. [Hint: run `%s`, and add any other topics of this outbox to that list; or set outbox.relay.enabled=true to relay from this application; in a test without a relay, set outbox.kafka.enabled=false]"
                .formatted(refused, migrations.commandForTopics()));
      }
    }
  }

  private static List<String> refusedBy(JdbcOutbox outbox, ExplicitTopics listed) {
    List<String> refused = new ArrayList<>();
    try {
      for (String entry : listed.entries()) {
        // A pattern is tried with a name that only an equally wide pattern of the relay matches.
        if (!outbox.acceptsTopic(entry.replace(".*", "0any0"))) {
          refused.add(entry);
        }
      }
    } catch (InvalidEventException refusedByWriter) {
      throw refusedByWriter;
    } catch (SQLException | OutboxException | IllegalStateException unknown) {
      // A service without migrations may start before its database or its outbox exists, and a
      // routing data source may have no default database.
      LogFactory.getLog(ListedTopicsCheck.class)
          .warn("Cannot check that a relay accepts outbox.kafka.topics: " + unknown.getMessage());
    }
    return refused;
  }

  @Override
  public void stop() {}

  @Override
  public boolean isRunning() {
    return false;
  }

  /** Returns the phase after that of the producers' checks, whose errors are more basic. */
  @Override
  public int getPhase() {
    return Integer.MIN_VALUE + 1;
  }
}
