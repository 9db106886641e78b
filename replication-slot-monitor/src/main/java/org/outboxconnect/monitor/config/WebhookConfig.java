package org.outboxconnect.monitor.config;

import java.net.URI;
import java.time.Duration;
import java.util.function.Supplier;
import org.outboxconnect.monitor.verdict.Severity;

/**
 * Where alerts are posted.
 *
 * @param name the webhook's unique name in logs and metrics
 * @param url the endpoint, which is read for each request; it is a secret, because it often holds a
 *     token
 * @param format of the body
 * @param minimum the lowest severity that is sent
 * @param repeatInterval after how long an alert that persists is sent again
 * @param headroomAlerts when the webhook receives the alerts about the headroom of a slot, which is
 *     the WAL that can still be written before the slot is invalidated or the disk is full
 */
public record WebhookConfig(
    String name,
    Supplier<URI> url,
    Format format,
    Severity minimum,
    Duration repeatInterval,
    HeadroomMode headroomAlerts) {

  /** Creates a webhook with the default mode for headroom alerts. */
  public WebhookConfig(
      String name, Supplier<URI> url, Format format, Severity minimum, Duration repeatInterval) {
    this(name, url, format, minimum, repeatInterval, HeadroomMode.AUTO);
  }

  /** When a webhook receives the headroom alerts, which the Prometheus rules also raise. */
  public enum HeadroomMode {
    /** Only while nothing scrapes the metrics. */
    AUTO,
    ALWAYS,
    NEVER
  }

  /** Format of the body. */
  public enum Format {
    /** An object with the full status, as in {@code /api/v1/slots}. */
    JSON,
    /** An object with the member {@code text}, as Slack, Mattermost and others take it. */
    SLACK
  }
}
