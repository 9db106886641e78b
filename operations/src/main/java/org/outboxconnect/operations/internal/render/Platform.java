package org.outboxconnect.operations.internal.render;

/** Where PostgreSQL runs. */
public enum Platform {
  /** A server of your own. */
  PLAIN(false, "set wal_level = logical and restart the server"),
  /** Amazon RDS. */
  RDS(true, "set rds.logical_replication = 1 in the parameter group and reboot"),
  /** Amazon Aurora. */
  AURORA(true, "set rds.logical_replication = 1 in the cluster's parameter group and reboot"),
  /**
   * Google Cloud SQL. Unlike for the other managed services, the generated connector configuration
   * does not require TLS, because the Cloud SQL proxy does not accept TLS from its clients.
   */
  CLOUDSQL(false, "set the flag cloudsql.logical_decoding = on and restart"),
  /** Azure flexible server. */
  AZURE(true, "set the server parameter wal_level = LOGICAL and restart"),
  /** Supabase. */
  SUPABASE(true, "use the direct connection, not the pooler"),
  /** Neon. */
  NEON(true, "enable logical replication for the project, and use the host without -pooler");

  final boolean tls;
  private final String cdcHint;

  Platform(boolean tls, String cdcHint) {
    this.tls = tls;
    this.cdcHint = cdcHint;
  }

  /** Returns the instruction that makes logical decoding available on this platform. */
  public String cdcHint() {
    return cdcHint;
  }
}
