package org.outboxconnect.it.comparison;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * The servers that all situations share: PostgreSQL, three brokers, and a group of workers for each
 * side. With separate groups, one side's restarts and rebalances cannot disturb the other.
 */
final class Servers implements AutoCloseable {

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private EmbeddedStack stack;
  private Brokers brokers;
  private Workers ours;
  private Workers debezium;

  /** After a failure, {@link #close()} ends the servers that have started. */
  void start(EmbeddedStackBuilder plan) throws Exception {
    stack = own(plan.withoutConnect().start());
    brokers = own(new Brokers(stack.broker()));
    Path smt = UserSmt.pluginFolder(stack.workFolder().folder("user-smt"));
    ours = own(new Workers("ours"));
    debezium = own(new Workers("debezium"));
    ours.start(stack, smt);
    debezium.start(stack, smt);
  }

  private <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  PostgresServer postgres() {
    return stack.postgres();
  }

  Brokers brokers() {
    return brokers;
  }

  /** Between the workers of both sides and the first broker; see {@link Brokers#withProxy}. */
  TcpProxy brokerProxy() {
    return stack.brokerProxy();
  }

  Workers ourWorkers() {
    return ours;
  }

  Workers debeziumWorkers() {
    return debezium;
  }

  /** A folder that is deleted with the servers. */
  Path folder(String name) {
    return stack.workFolder().folder(name);
  }

  /** Ends the faults that a situation has left behind. */
  void repair() throws Exception {
    brokers.repair();
    ours.keepOne();
    debezium.keepOne();
  }

  void copyLogsTo(Path target) {
    stack.copyLogsTo(target);
    ours.copyLogsTo(target);
    debezium.copyLogsTo(target);
  }

  @Override
  public void close() {
    Parts.closeAll(parts);
  }
}
