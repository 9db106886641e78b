package org.outboxconnect.bench.relay;

import java.util.function.UnaryOperator;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * A side's connector on the only worker of a stack.
 *
 * @param change applies to the connector of this run only
 */
public record ConnectorControl(
    EmbeddedStack stack, RelaySide side, String name, UnaryOperator<ConnectorFile> change)
    implements RelayControl {

  /** Runs the connector as the side gives it. */
  public ConnectorControl(EmbeddedStack stack, RelaySide side, String name) {
    this(stack, side, name, UnaryOperator.identity());
  }

  @Override
  public void start() throws Exception {
    rest().create(change.apply(side.connector()).named(name).secretsFolder(stack.secretsFolder()));
    rest().awaitRunning(name, RunningRelay.START_TIMEOUT);
  }

  @Override
  public void stop() {
    rest().stop(name);
  }

  @Override
  public void resume() {
    rest().resume(name);
  }

  @Override
  public void remove() {
    rest().delete(name);
  }

  @Override
  public long pid() {
    return stack.connect().worker(0).pid();
  }

  private ConnectRest rest() {
    return stack.connect().rest();
  }
}
