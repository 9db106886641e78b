package org.outboxconnect.connect.internal.delivery.restart;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.connect.internal.delivery.policy.History.Fault;
import org.outboxconnect.connect.internal.delivery.policy.History.Note;
import org.outboxconnect.connect.internal.delivery.policy.History.Origin;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest.Reason;

/**
 * Converts between a {@link History} and a {@link RestartRequest}. The history is what earlier
 * tasks have learned about their failures. A task that needs a restart writes the history into a
 * request, and sends the request to its connector. The connector passes the request on to the
 * restarted task, which reads the history from it.
 *
 * <p>The history is stored in the request's field {@code topics}, as a comma-separated list. It
 * begins with the word {@code history} and the number of tasks in a row that have failed. Each
 * further item has one of three forms:
 *
 * <ul>
 *   <li>{@code diagnosed-EVENT} gives the hashed ID of an event that a task has run through a copy
 *       of the SMTs, to find out why the event failed.
 *   <li>{@code suspect-TOPIC-EVENT} names a <i>suspect</i>, which is an event at which an earlier
 *       task has failed. TOPIC and EVENT are hashes of the topic's name and the event's ID. EVENT
 *       is {@code all} if all events of the topic are suspects.
 *   <li>{@code FAULT-MILLIS-REPLICAS-TOPIC} is a {@link Note} about a topic's fault. It gives the
 *       kind of fault and its time. REPLICAS is a number of in-sync replicas that has proved too
 *       low for writing to the topic, or 0 if no such number is known.
 * </ul>
 */
public final class HistoryText {

  private static final Pattern START = Pattern.compile("history,(\\d{1,2})(?=,|$)");
  private static final Pattern SUSPECT = Pattern.compile("suspect-(\\w+)-(\\w+)");
  private static final Pattern DIAGNOSED = Pattern.compile("diagnosed-(\\w+)");
  private static final Pattern NOTE =
      Pattern.compile(
          "(STALLED|UNWRITABLE|MISPREDICTED|MISSING|BLOCKING|REFUSING)-(\\d{1,18})-(\\d{1,4})-(.+)");

  /**
   * The age of a request at which {@link #read} starts to ignore the request's suspects and its
   * number of failures. The connector keeps passing the same request to its tasks until the
   * connector itself restarts. Without this limit, a task that starts much later would still act on
   * failures that happened long ago.
   */
  private static final long SUSPECT_MILLIS = 600_000;

  private static final int MAX_SUSPECTS = 50;

  /**
   * The length limit of the history's text. A task sends its request to the connector in a
   * PostgreSQL notification, which has at most 8,000 bytes. The history gets only a part of that
   * space, because the request also lists each topic's limit on bytes in flight.
   */
  private static final int MAX_CHARACTERS = 3_500;

  private HistoryText() {}

  /**
   * Converts a history to a request. If the text would be too long, the oldest notes about topics
   * are left out.
   */
  public static RestartRequest write(History history, long nowMillis) {
    List<String> items = new ArrayList<>();
    history.diagnosed().forEach(hash -> items.add("diagnosed-" + hash));
    history.suspects().byTopic().entrySet().stream()
        .limit(MAX_SUSPECTS)
        .forEach(each -> items.add("suspect-" + each.getKey() + "-" + each.getValue()));
    history.topics().entrySet().stream()
        .filter(each -> each.getKey().matches("[\\w.-]+"))
        .sorted(Comparator.comparingLong(each -> -each.getValue().atMillis()))
        .forEach(each -> items.add(itemOf(each.getKey(), each.getValue())));
    StringBuilder text = new StringBuilder("history,").append(history.failures());
    for (String item : items) {
      if (text.length() + item.length() < MAX_CHARACTERS) {
        text.append(',').append(item);
      }
    }
    Reason reason = history.origin() == Origin.METRICS ? Reason.METRICS : Reason.NEW_PRODUCER;
    return new RestartRequest(reason, nowMillis, text.toString(), history.windows());
  }

  private static String itemOf(String topic, Note note) {
    return note.fault() + "-" + note.atMillis() + "-" + note.fewestInSync() + "-" + topic;
  }

  /** Reads the history from a request. An old request yields no suspects and no failures. */
  public static History read(RestartRequest request, long nowMillis) {
    if (request.equals(RestartRequest.NONE)) {
      return History.NONE;
    }
    Parts parts = new Parts();
    Matcher start = START.matcher(request.topics());
    if (start.lookingAt()) {
      parts.failures = Integer.parseInt(start.group(1));
      request.topicList().forEach(parts::addItem);
    }
    boolean isRecent = nowMillis - request.atMillis() < SUSPECT_MILLIS;
    return new History(
        request.reason() == Reason.METRICS ? Origin.METRICS : Origin.FAULT,
        request.windows(),
        parts.notes,
        isRecent ? new Suspects(parts.suspects) : Suspects.NONE,
        List.copyOf(parts.diagnosed),
        isRecent ? parts.failures : 0);
  }

  private static final class Parts {
    final Map<String, Note> notes = new HashMap<>();
    final Map<String, String> suspects = new HashMap<>();
    final List<String> diagnosed = new ArrayList<>();
    int failures;

    void addItem(String item) {
      Matcher suspect = SUSPECT.matcher(item);
      Matcher note = NOTE.matcher(item);
      Matcher event = DIAGNOSED.matcher(item);
      if (event.matches()) {
        diagnosed.add(event.group(1));
      } else if (suspect.matches()) {
        suspects.put(suspect.group(1), suspect.group(2));
      } else if (note.matches()) {
        notes.put(
            note.group(4),
            new Note(
                Fault.valueOf(note.group(1)),
                Long.parseLong(note.group(2)),
                Integer.parseInt(note.group(3))));
      }
    }
  }
}
