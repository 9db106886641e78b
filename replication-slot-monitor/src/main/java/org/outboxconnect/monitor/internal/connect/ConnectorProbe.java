package org.outboxconnect.monitor.internal.connect;

import static org.outboxconnect.contract.internal.connector.ConnectorModel.path;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.RestClient;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample.Task;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

/**
 * Reads the state, settings and offsets of one Kafka Connect cluster's connectors through the REST
 * API. Not thread-safe.
 */
final class ConnectorProbe {

  /**
   * The total time allowed for all requests about one connector. It is shorter than the default
   * poll interval.
   */
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final Duration LISTING_INTERVAL = Duration.ofMinutes(1);
  private static final String LISTING = "/connectors?expand=info&expand=status";
  private static final String UNASSIGNED = "UNASSIGNED";

  private final RestClient rest;
  private final WorkerLiveness liveness;
  private final Map<String, ConnectorSettings> lastSettings = new HashMap<>();
  private Reading<Json> listing = Reading.unknown(Reason.NOT_APPLICABLE, "not polled yet");
  private TimeLeft untilNextListing = TimeLeft.of(Duration.ZERO);

  ConnectorProbe(RestClient rest) {
    this.rest = rest;
    this.liveness = new WorkerLiveness(rest);
  }

  /**
   * Polls one connector.
   *
   * <p>This method requests the configuration first. A worker that has lost contact with its
   * Connect group still answers a request for the status, but its answer is stale. A request for
   * the configuration fails on such a worker. That failure makes the REST client switch to another
   * worker before the status is requested.
   *
   * <p>The offsets are requested after the configuration and the status. The monitor compares the
   * offsets with the slot's position, and reads that position from the database before it calls
   * this method. If the monitor read the offsets first, the slot could advance between the two
   * readings, and wrongly appear to be ahead of the connector.
   *
   * @param areOffsetsDue whether to request the offsets even if the connector and all its tasks are
   *     running
   */
  Reading<ConnectSample> read(String connector, boolean areOffsetsDue) {
    TimeLeft time = TimeLeft.of(TIMEOUT);
    Optional<ConnectorSettings> fresh =
        get(path(connector) + "/config", time).value().map(ConnectorSettings::new);
    fresh.ifPresent(settings -> lastSettings.put(connector, settings));
    Reading<Json> response = get(path(connector) + "/status", time);
    if (response instanceof Reading.Unknown<Json> unknown) {
      return Reading.unknown(unknown.reason(), unknown.detail());
    }
    Json status = response.value().orElseThrow();
    ConnectorSettings settings = settings(connector);
    String state = state(status.get("connector"));
    boolean asks = areOffsetsDue || !isRunning(state, tasks(status));
    Optional<Json> offsets =
        asks && fresh.isPresent() ? offsets(connector, settings, time) : Optional.empty();
    return Reading.known(
        new ConnectSample(
            connector,
            state,
            liveness.checked(tasks(status), time),
            offsets.flatMap(settings::committed).orElse(null),
            rivals(connector, time),
            settings.capture(),
            rest.url(),
            cause(status),
            offsets.flatMap(settings::gap).orElse(null)));
  }

  /** Whether a connector and all its tasks are running. */
  static boolean isRunning(String state, List<Task> tasks) {
    return state.equals(ConnectSample.RUNNING)
        && !tasks.isEmpty()
        && tasks.stream().allMatch(task -> task.state().equals(ConnectSample.RUNNING));
  }

  /**
   * Requests the offset that Kafka Connect has stored for the connector, which is the highest LSN
   * that the connector may confirm to its slot. The result is empty if the offset is unknown. It is
   * also empty if the connector's settings make the slot advance independently of the offsets, as
   * Debezium's {@code lsn.flush.mode} can.
   */
  Optional<Lsn> committed(String connector, ConnectorSettings settings, TimeLeft time) {
    return offsets(connector, settings, time).flatMap(settings::committed);
  }

  private Optional<Json> offsets(String connector, ConnectorSettings settings, TimeLeft time) {
    return settings.confirmsByOffsets()
        ? get(path(connector) + "/offsets", time).value()
        : Optional.empty();
  }

  /**
   * Requests the list of all connectors, and returns whether the connector is missing from it.
   * Requesting the connector itself would not be enough, because an HTTP 404 can also mean that the
   * cluster's URL is wrong.
   */
  boolean isAbsent(String connector) {
    Reading<Json> fresh = get(LISTING, TimeLeft.of(TIMEOUT));
    if (fresh.value().isPresent()) {
      listing = fresh;
    }
    return fresh.value().filter(all -> !all.fields().containsKey(connector)).isPresent();
  }

  /** The worker that answered last. */
  String url() {
    return rest.url();
  }

  /** The connector's settings, from the last successful request for its configuration. */
  ConnectorSettings settings(String connector) {
    return lastSettings.getOrDefault(connector, ConnectorSettings.UNKNOWN);
  }

  /** Returns all connectors of the cluster. The response is large, so it is cached for a minute. */
  Reading<Json> listing(TimeLeft time) {
    if (untilNextListing.isOver()) {
      Reading<Json> response = get(LISTING, time);
      if (response.value().isPresent() || listing.value().isEmpty()) {
        listing = response;
      }
      untilNextListing = TimeLeft.of(LISTING_INTERVAL);
    }
    return listing;
  }

  /** Makes the next call of {@link #listing} send a request. */
  void expireListing() {
    untilNextListing = TimeLeft.of(Duration.ZERO);
  }

  /** Other connectors that use the same slot and are not stopped. */
  private Set<String> rivals(String connector, TimeLeft time) {
    Json all = listing(time).value().orElse(Json.EMPTY);
    return all.fields().keySet().stream()
        .filter(other -> !other.equals(connector))
        .filter(other -> !state(all.get(other).get("status").get("connector")).equals("STOPPED"))
        .filter(other -> settings(connector).hasSameSlotAs(settingsIn(all, other)))
        .collect(Collectors.toSet());
  }

  static ConnectorSettings settingsIn(Json listing, String connector) {
    return new ConnectorSettings(listing.get(connector).get("info").get("config"));
  }

  static List<Task> tasks(Json status) {
    return status.get("tasks").elements().stream()
        .map(task -> new Task((int) task.number("id"), state(task), task.text("worker_id", "")))
        .toList();
  }

  private static @Nullable String cause(Json status) {
    return Stream.concat(
            Stream.of(status.get("connector")), status.get("tasks").elements().stream())
        .map(part -> part.text(Json.TRACE, ""))
        .filter(cause -> !cause.isEmpty())
        .findFirst()
        .orElse(null);
  }

  private static String state(Json status) {
    return status.text("state", UNASSIGNED);
  }

  private Reading<Json> get(String path, TimeLeft time) {
    return Json.parse(rest.get(path, time));
  }
}
