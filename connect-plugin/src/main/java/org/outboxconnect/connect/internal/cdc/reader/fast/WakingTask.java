package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.config.Configuration;
import io.debezium.connector.base.QueueProviderService;
import io.debezium.connector.base.QueueProviderServiceProvider;
import io.debezium.connector.postgresql.PostgresConnectorConfig;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import io.debezium.connector.postgresql.PostgresSchema;
import io.debezium.connector.postgresql.connection.PostgresConnection;
import io.debezium.connector.postgresql.connection.ReplicationConnection;
import io.debezium.connector.postgresql.connection.ReplicationStream;
import io.debezium.pipeline.ErrorHandler;
import io.debezium.service.spi.ServiceRegistry;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * A variant of Debezium's task that wakes up as soon as changes arrive, instead of sleeping for
 * fixed intervals.
 */
public final class WakingTask extends PostgresConnectorTask {

  private final HandOver handOver;
  private final int idleMillis;

  /**
   * Creates the task.
   *
   * @param maxRecords the maximum number of records in a batch
   * @param maxSize the size at which a batch is full. Strings are measured in characters, and
   *     binary values in bytes
   * @param idleMillis the longest time that a poll waits when there are no events. A request to
   *     stop the task can therefore be delayed by up to this time.
   */
  public WakingTask(int maxRecords, long maxSize, int idleMillis) {
    this.handOver = new HandOver(maxRecords, maxSize);
    this.idleMillis = idleMillis;
  }

  /**
   * Registers the {@link HandOver} as the queue between Debezium's streaming thread and the task.
   * The queue is registered in code, so that only this task uses it. A registration in {@code
   * META-INF/services} would be loaded by every Debezium connector in the plugin folder.
   */
  @Override
  protected void registerServiceProviders(ServiceRegistry registry) {
    super.registerServiceProviders(registry);
    registry.registerServiceProvider(
        new QueueProviderServiceProvider() {
          @Override
          public QueueProviderService createService(Configuration config, ServiceRegistry all) {
            return new QueueProviderService(handOver);
          }
        });
  }

  @Override
  protected ReplicationConnection buildReplicationConnection(
      PostgresConnection jdbc, PostgresSchema schema, PostgresConnectorConfig config)
      throws SQLException {
    ReplicationConnection connection = super.buildReplicationConnection(jdbc, schema, config);
    return (ReplicationConnection)
        Proxy.newProxyInstance(
            ReplicationConnection.class.getClassLoader(),
            new Class<?>[] {ReplicationConnection.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("createReplicationSlot")) {
                // Nothing might read such a slot, because an operator has just dropped it.
                throw new RetriableException("The slot was dropped while its stream was opening");
              }
              try {
                Object result = method.invoke(connection, arguments);
                return result instanceof ReplicationStream stream
                    ? new WaitingStream(stream, handOver, idleMillis)
                    : result;
              } catch (InvocationTargetException failure) {
                throw failure.getTargetException();
              }
            });
  }

  @Override
  public List<SourceRecord> doPoll() throws InterruptedException {
    boolean hasFailed = getErrorHandler().map(ErrorHandler::getProducerThrowable).isPresent();
    // If the streaming thread has failed, call Debezium's own doPoll, which throws that failure.
    return hasFailed ? super.doPoll() : handOver.take(idleMillis);
  }

  /**
   * Asks Debezium to confirm to the slot the offset that Connect has stored. Debezium sends the
   * confirmation only at the start of the next poll. This method therefore also ends the current
   * poll, which could otherwise keep waiting for events and delay the confirmation.
   */
  @Override
  public void commit() throws InterruptedException {
    super.commit();
    handOver.wake();
  }
}
