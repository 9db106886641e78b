package org.outboxconnect.demo;

import java.nio.file.Path;
import java.time.Duration;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.connect.ConnectorStatus;

/** The packaged connector on the one worker of the stack. */
final class ConnectRelay implements Relay {

  private static final Duration LOOK = Duration.ofMillis(100);

  private final EmbeddedStack stack;
  private final Shop database;
  private final ConnectRest rest;
  private final ConnectorFile connector;

  ConnectRelay(EmbeddedStack stack, Shop database, Path preset) {
    this.stack = stack;
    this.database = database;
    this.rest = stack.connect().rest();
    this.connector =
        database.configure(ConnectorFile.read(preset).secretsFolder(stack.secretsFolder()));
  }

  String name() {
    return connector.name();
  }

  @Override
  public void create(Deadline deadline) {
    rest.create(connector);
    rest.awaitRunning(connector.name(), deadline.left());
  }

  @Override
  public void kill() {
    stack.connect().worker(0).kill();
  }

  @Override
  public void recover(Deadline deadline) {
    stack.connect().worker(0).start();
  }

  @Override
  public void stop(Deadline deadline) {
    rest.stop(connector.name());
    deadline.await("the end of connector " + connector.name(), LOOK, this::isStopped);
  }

  private boolean isStopped() {
    ConnectorStatus status = rest.status(connector.name());
    return status.state().equals("STOPPED")
        && status.tasks().isEmpty()
        && !database.relayConnected();
  }

  @Override
  public void resume() {
    rest.resume(connector.name());
  }
}
