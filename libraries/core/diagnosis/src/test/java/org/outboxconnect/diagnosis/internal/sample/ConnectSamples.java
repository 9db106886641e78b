package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Creates samples of connectors for tests. */
public final class ConnectSamples {

  private ConnectSamples() {}

  /** Creates the sample of a connector of which only the states and the offset are known. */
  public static ConnectSample of(
      String name, String state, List<ConnectSample.Task> tasks, @Nullable Lsn committed) {
    return new ConnectSample(name, state, tasks, committed, Set.of(), null, null, null, null);
  }
}
