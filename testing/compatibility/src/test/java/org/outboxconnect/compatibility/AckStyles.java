package org.outboxconnect.compatibility;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** A strict application with one {@code @Idempotent} listener for each way to acknowledge. */
public interface AckStyles extends ReleasedClassLoader.Adapter {

  /** Each is a topic and a group. */
  List<String> ACKNOWLEDGING =
      List.of("method", "after-commit", "after-completion", "event", "header", "batch-header");

  /** Its listener sends, catches a failure, and does not acknowledge. */
  String NEVER = "never";

  /** The exit code of {@link #main}. */
  int HALTED = 77;

  /**
   * Inserts each record's topic into table {@code effects}, until closed.
   *
   * @param onEffect runs in the transaction of each
   */
  AutoCloseable start(DataSource database, String bootstrapServers, Runnable onEffect);

  /**
   * Halts when every listener has committed an effect, and none has returned from that commit.
   *
   * @param args the database's URL, the brokers, and a release or "current"
   */
  static void main(String[] args) throws Exception {
    ThreadLocal<Boolean> hasEffect = ThreadLocal.withInitial(() -> false);
    CountDownLatch committed = new CountDownLatch(ACKNOWLEDGING.size() + 1);
    PGSimpleDataSource database = new PGSimpleDataSource();
    database.setUrl(args[0]);
    DataSource freezing =
        new DelegatingDataSource(database) {
          @Override
          public Connection getConnection() throws SQLException {
            Connection real = super.getConnection();
            return (Connection)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (proxy, method, arguments) -> {
                      Object result;
                      try {
                        result = method.invoke(real, arguments);
                      } catch (InvocationTargetException e) {
                        throw e.getCause();
                      }
                      if (method.getName().equals("commit") && hasEffect.get()) {
                        committed.countDown();
                        new CountDownLatch(1).await();
                      }
                      return result;
                    });
          }
        };
    AckStyles listeners =
        args[2].equals("current")
            ? new AckStylesAdapter()
            : ReleasedClassLoader.instantiate(
                Release.valueOf(args[2]).jars().values(), AckStyles.class, AckStylesAdapter.class);
    listeners.start(freezing, args[1], () -> hasEffect.set(true));
    committed.await();
    Runtime.getRuntime().halt(HALTED);
  }
}
