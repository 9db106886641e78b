package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Socket;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class OwnSocketsIT {

  private static volatile Socket replication;

  @Test
  void should_reconnect_when_the_users_socket_of_the_direct_reader_ends_silently()
      throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      // Connect reuses threads, and this task leaves our closed socket in this one.
      try (DrivenCdcTask earlier = new DrivenCdcTask(database.settings("reader", "direct"))) {
        earlier.await(0);
      }
      try (DrivenCdcTask task =
          new DrivenCdcTask(
              database.settings(
                  "reader",
                  "direct",
                  "status.update.interval.ms",
                  "100",
                  "driver.socketFactory",
                  Sockets.class.getName()))) {
        task.await(0);
        Socket first = replication;
        task.await(0);
        assertThat(replication).isSameAs(first);
        first.shutdownInput();
        first.shutdownOutput();
        database.write("outbox_write", 1, 1);

        assertThat(task.await(1)).contains(1);
        assertThat(replication).isNotSameAs(first);
      }
    }
  }

  /** Records the socket of the latest replication connection. */
  public static final class Sockets extends DriverSocketFactory {
    private final boolean replicates;

    public Sockets(Properties properties) {
      replicates = properties.getProperty("replication") != null;
    }

    @Override
    public Socket createSocket() {
      Socket socket = new Socket();
      if (replicates) {
        replication = socket;
      }
      return socket;
    }
  }
}
