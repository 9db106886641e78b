package org.outboxconnect.monitor.internal.http;

import java.util.Map;

/**
 * Limits the resources that a client of the monitor's HTTP server can use, by setting system
 * properties. The JDK's HTTP server reads these properties once, when its classes load, so they
 * must be set before that. A property that the operator has already set keeps its value.
 */
final class ServerLimits {

  /** The default value of each system property. Times are in seconds. */
  static final Map<String, String> DEFAULTS =
      Map.of(
          "sun.net.httpserver.maxReqTime", "10",
          "sun.net.httpserver.maxRspTime", "60",
          "sun.net.httpserver.idleInterval", "60",
          "sun.net.httpserver.maxIdleConnections", "32",
          "jdk.httpserver.maxConnections", "128",
          "sun.net.httpserver.maxReqHeaders", "100",
          "sun.net.httpserver.maxReqHeaderSize", "16384",
          // The most bytes of an unused request body that the server reads and discards.
          "sun.net.httpserver.drainAmount", "16384",
          "sun.net.httpserver.nodelay", "true");

  private ServerLimits() {}

  static void apply() {
    DEFAULTS.forEach(System.getProperties()::putIfAbsent);
  }
}
