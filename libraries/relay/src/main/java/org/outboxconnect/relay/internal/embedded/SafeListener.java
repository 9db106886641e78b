package org.outboxconnect.relay.internal.embedded;

import java.time.Duration;
import org.outboxconnect.relay.RelayListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Catches a listener's exceptions, so that they do not disturb the relay. It logs only the first
 * exception.
 */
final class SafeListener implements RelayListener {

  private static final Logger LOG = LoggerFactory.getLogger(SafeListener.class);

  private final RelayListener listener;
  private boolean hasFailed;

  SafeListener(RelayListener listener) {
    this.listener = listener;
  }

  @Override
  public void onSent(int events) {
    call(() -> listener.onSent(events));
  }

  @Override
  public void onPublished() {
    call(listener::onPublished);
  }

  @Override
  public void onRefused() {
    call(listener::onRefused);
  }

  @Override
  public void onParked() {
    call(listener::onParked);
  }

  @Override
  public void onSessionOpened() {
    call(listener::onSessionOpened);
  }

  @Override
  public void onQuery(Duration time) {
    call(() -> listener.onQuery(time));
  }

  private void call(Runnable method) {
    try {
      method.run();
    } catch (RuntimeException | LinkageError | AssertionError e) {
      if (!hasFailed) {
        LOG.warn("The relay's listener has failed. Delivery is not affected.", e);
      }
      hasFailed = true;
    }
  }
}
