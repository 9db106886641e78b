package org.outboxconnect.monitor.internal.http;

import java.io.IOException;
import org.outboxconnect.monitor.internal.config.MonitorConfig;

/** The monitor cannot bind its {@code listen} address. */
public final class ListenException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  ListenException(MonitorConfig.Listen listen, IOException cause) {
    super(
        ("Cannot listen on [%s:%d]: %s. [Hint: check that the port is free and that the address"
                + " belongs to this host, or change the listen setting]")
            .formatted(listen.host(), listen.port(), cause.getMessage()),
        cause);
  }
}
