package org.outboxconnect.spring.internal;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxMode;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.convert.DurationUnit;

/** The {@code outbox.*} properties. Boot takes their descriptions from the fields' Javadoc. */
@ConfigurationProperties("outbox")
public class OutboxProperties {

  private static final Pattern NAME_PART = Pattern.compile("(?:\"[^\"]*\")+|[^.]+");

  /** How PostgreSQL stores events. The other stores always keep them. */
  private OutboxMode mode = OutboxMode.TRANSIENT;

  /**
   * The outbox, as table or schema.table. By default it is found on the search path, or else in
   * schema outbox_connect. On PostgreSQL, the starter creates only a table that is named outbox.
   */
  private String table = "outbox";

  private boolean hasOwnTable;

  /** How the relay names topics. It must match the connector. */
  private String topicPattern = "${aggregate_type}.events";

  /**
   * Whether to lock the aggregate of each event until commit, which gives commit order to replays,
   * audits and a one-table repair too. It takes advisory locks, and needs PostgreSQL.
   */
  private boolean lockAggregates;

  /**
   * Whether to flush pending JPA changes before each publish, so that their row locks precede the
   * events, which orders those in every SQL database. Turn it off to publish from entity callbacks
   * or with incomplete entities.
   */
  private boolean flushBeforePublish = true;

  /**
   * Whether a listener that can skip a record or apply it twice fails the start. Otherwise it is
   * logged as an error, and shown in the health details.
   */
  private boolean strict = true;

  private boolean hasOwnStrict;

  /**
   * For a service that has only R2DBC: the JDBC URL for migrations, housekeeping and the relay, for
   * example to bypass a pooler. By default it follows from the R2DBC URL. The login and the search
   * path remain those of R2DBC.
   */
  private @Nullable String jdbcUrl;

  private final Migrations migrations = new Migrations();

  private final Inbox inbox = new Inbox();

  private final Housekeeping housekeeping = new Housekeeping();

  public @Nullable String getJdbcUrl() {
    return jdbcUrl;
  }

  public void setJdbcUrl(@Nullable String jdbcUrl) {
    this.jdbcUrl = jdbcUrl;
  }

  public boolean isStrict() {
    return strict;
  }

  public void setStrict(boolean strict) {
    this.strict = strict;
    hasOwnStrict = true;
  }

  /** Whether the application has set {@code outbox.strict}, instead of keeping its default. */
  public boolean namesStrict() {
    return hasOwnStrict;
  }

  public OutboxMode getMode() {
    return mode;
  }

  public void setMode(OutboxMode mode) {
    this.mode = mode;
  }

  public String getTable() {
    return table;
  }

  public void setTable(String table) {
    this.table = table;
    hasOwnTable = true;
  }

  /**
   * Whether the property {@code outbox.table} has been set, even if it was set to the default name.
   */
  public boolean namesTable() {
    return hasOwnTable;
  }

  /**
   * Returns the table's name with each part quoted, for use in SQL. The quotes make SQL use the
   * same table as the writer. The writer preserves the case of a name, whereas SQL folds the case
   * of an unquoted name.
   */
  public String quotedTable() {
    return NAME_PART
        .matcher(table)
        .results()
        .map(part -> part.group().startsWith("\"") ? part.group() : '"' + part.group() + '"')
        .collect(Collectors.joining("."));
  }

  public String getTopicPattern() {
    return topicPattern;
  }

  public void setTopicPattern(String topicPattern) {
    this.topicPattern = topicPattern;
  }

  public boolean isLockAggregates() {
    return lockAggregates;
  }

  public void setLockAggregates(boolean lockAggregates) {
    this.lockAggregates = lockAggregates;
  }

  public boolean isFlushBeforePublish() {
    return flushBeforePublish;
  }

  public void setFlushBeforePublish(boolean flushBeforePublish) {
    this.flushBeforePublish = flushBeforePublish;
  }

  public Migrations getMigrations() {
    return migrations;
  }

  public Inbox getInbox() {
    return inbox;
  }

  public Housekeeping getHousekeeping() {
    return housekeeping;
  }

  /** The topic of an aggregate type. */
  public String topicOf(String aggregate) {
    return topicPattern.replace("${aggregate_type}", aggregate);
  }

  /** Schema migrations at start. */
  public static class Migrations {
    /** Whether to apply missing migrations at start, after Flyway and Liquibase. */
    private boolean enabled = true;

    /** Whether the migrations include the outbox. */
    private boolean outbox = true;

    /** Whether the migrations include the inbox. */
    private boolean inbox = true;

    /**
     * The PostgreSQL schema for an outbox and an inbox that are not installed yet. outbox_connect
     * is recommended, and the default is the search path. An existing installation stays where it
     * is. If you install in a schema other than outbox_connect, keep this property set. The other
     * stores ignore it.
     */
    private @Nullable String schema;

    public boolean isEnabled() {
      return enabled;
    }

    public void setEnabled(boolean enabled) {
      this.enabled = enabled;
    }

    public boolean isOutbox() {
      return outbox;
    }

    public void setOutbox(boolean outbox) {
      this.outbox = outbox;
    }

    public boolean isInbox() {
      return inbox;
    }

    public void setInbox(boolean inbox) {
      this.inbox = inbox;
    }

    public @Nullable String getSchema() {
      return schema;
    }

    public void setSchema(@Nullable String schema) {
      this.schema = schema == null || schema.isBlank() ? null : schema;
    }
  }

  /** The inbox tables. */
  public static class Inbox {
    /**
     * The schema of the inbox tables. By default they are found on the search path, or else in
     * schema outbox_connect. Unlike outbox.migrations.schema, it also applies if another inbox
     * exists.
     */
    private @Nullable String schema;

    public @Nullable String getSchema() {
      return schema;
    }

    public void setSchema(@Nullable String schema) {
      this.schema = schema;
    }
  }

  /** Scheduled cleanup. */
  public static class Housekeeping {
    /** Whether to delete published events and prune the inbox. */
    private boolean enabled = true;

    /** Time between two cleanups. */
    @DurationUnit(ChronoUnit.HOURS)
    private Duration interval = Duration.ofHours(1);

    /** How long published events stay in the outbox table. */
    @DurationUnit(ChronoUnit.DAYS)
    private Duration retention = Duration.ofDays(7);

    public boolean isEnabled() {
      return enabled;
    }

    public void setEnabled(boolean enabled) {
      this.enabled = enabled;
    }

    public Duration getInterval() {
      return interval;
    }

    public void setInterval(Duration interval) {
      this.interval = interval;
    }

    public Duration getRetention() {
      return retention;
    }

    public void setRetention(Duration retention) {
      this.retention = retention;
    }
  }
}
