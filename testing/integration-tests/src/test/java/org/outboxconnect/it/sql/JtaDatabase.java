package org.outboxconnect.it.sql;

import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.arjuna.objectstore.VolatileStore;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.security.NamePrincipal;
import io.agroal.api.security.SimplePassword;
import io.agroal.narayana.NarayanaTransactionIntegration;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.stack.sql.SqlDatabaseServer;

/** The pool and the transaction manager of Quarkus. */
final class JtaDatabase implements TransactionRunner, AutoCloseable {

  static {
    // Neither a listening socket nor files.
    arjPropertyManager.getCoordinatorEnvironmentBean().setTransactionStatusManagerEnable(false);
    System.setProperty("ObjectStoreEnvironmentBean.objectStoreType", VolatileStore.class.getName());
  }

  private final TransactionManager manager =
      com.arjuna.ats.jta.TransactionManager.transactionManager();
  private final AgroalDataSource pool;

  JtaDatabase(String url, boolean isXa) throws SQLException {
    AgroalDataSourceConfigurationSupplier settings = new AgroalDataSourceConfigurationSupplier();
    var connections =
        settings
            .connectionPoolConfiguration()
            .maxSize(2)
            .transactionIntegration(
                new NarayanaTransactionIntegration(
                    manager, new TransactionSynchronizationRegistryImple()))
            .connectionFactoryConfiguration()
            .jdbcUrl(url)
            .principal(new NamePrincipal(SqlDatabaseServer.USER))
            .credential(new SimplePassword(SqlDatabaseServer.PASSWORD));
    if (isXa) {
      connections.connectionProviderClassName(
          url.startsWith("jdbc:mysql")
              ? "com.mysql.cj.jdbc.MysqlXADataSource"
              : "org.mariadb.jdbc.MariaDbDataSource");
    }
    pool = AgroalDataSource.from(settings);
  }

  @Override
  public <T> T run(Work<T> work) throws Exception {
    manager.begin();
    T result;
    try (Connection connection = pool.getConnection()) {
      result = work.on(connection);
    } catch (Throwable failure) {
      manager.rollback();
      throw failure;
    }
    manager.commit();
    return result;
  }

  @Override
  public void close() {
    pool.close();
  }
}
