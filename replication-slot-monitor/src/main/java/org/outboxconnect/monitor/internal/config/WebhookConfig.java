package org.outboxconnect.monitor.internal.config;

import java.net.URI;
import java.time.Duration;
import java.util.function.Supplier;
import org.outboxconnect.diagnosis.internal.rules.Severity;

/**
 * The settings of a webhook, to which the monitor posts alerts.
 *
 * @param name the webhook's unique name in logs and metrics
 * @param url supplies the webhook's URL, and is called for each request; the URL is treated as a
 *     secret, because it often contains a token
 * @param format the format of the request body
 * @param minimum the lowest severity that is sent
 * @param repeatInterval the interval at which an alert is sent again while it is firing
 * @param headroomAlerts the mode that decides whether the webhook receives the alerts about a
 *     slot's headroom. The headroom is the amount of WAL that can still be written before the slot
 *     is invalidated or the disk is full
 */
public record WebhookConfig(
    String name,
    Supplier<URI> url,
    Format format,
    Severity minimum,
    Duration repeatInterval,
    HeadroomMode headroomAlerts) {

  /**
   * Decides whether a webhook receives the headroom alerts. The Prometheus alerting rules raise the
   * same alerts from the monitor's metrics.
   */
  public enum HeadroomMode {
    /**
     * The same as {@link #ALWAYS}. Configuration files that were copied from the example have it.
     */
    AUTO,
    ALWAYS,
    NEVER
  }

  /** Format of the body. */
  public enum Format {
    /**
     * A JSON object with the alert and the full status of its slot or outbox. The status has the
     * same form as in the monitor's endpoint {@code /api/v1/slots}.
     */
    JSON,
    /**
     * A JSON object with the field {@code text}, which is the format that Slack, Mattermost and
     * other chat services accept.
     */
    SLACK
  }
}
