package org.outboxconnect.connect.internal.delivery.restart;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A task's request to be restarted. The request also carries information for the task's
 * <i>successor</i>, which is the task that replaces it. The task sends the request to the connector
 * as text, and the connector passes it to the successor as a task setting.
 *
 * @param atMillis the time of the request. Connect restarts a task whose configuration has changed.
 *     The time makes each request differ from the previous one, so that each request causes a
 *     restart
 * @param topics what earlier tasks have learned about their failures. Despite its name, this
 *     comma-separated list does not consist of topic names; {@link HistoryText} describes its items
 * @param windows the window of each topic. A window is the maximum number of bytes that may have
 *     been sent to the topic without being acknowledged yet
 */
public record RestartRequest(
    Reason reason, long atMillis, String topics, Map<String, Long> windows) {

  /** The task setting in which the connector passes the request on. */
  public static final String KEY = "task.restart.request";

  /** Stands for the absence of a request. */
  public static final RestartRequest NONE =
      new RestartRequest(Reason.NEW_PRODUCER, 0, "", Map.of());

  /**
   * The length limit of the list of windows. The limit is needed because the request travels in a
   * PostgreSQL notification, which has at most 8,000 bytes.
   */
  private static final int MAX_WINDOW_CHARACTERS = 3_500;

  /**
   * The format of a request's text. It allows no dollar sign, because the text becomes a task
   * setting, in which Connect could take a dollar sign for a reference to a config provider.
   */
  private static final Pattern FORM =
      Pattern.compile("(NEW_PRODUCER|METRICS) (\\d{1,18}) ([\\w.,-]*) ([\\w.,=-]*);");

  private static final Pattern WINDOW = Pattern.compile("([\\w.-]+)=(\\d{1,9})");

  /** Why a task asks for a restart. */
  public enum Reason {
    NEW_PRODUCER,
    METRICS
  }

  /** Parses a request. Returns {@link #NONE} for anything but the output of {@link #text}. */
  public static RestartRequest parse(@Nullable String text) {
    Matcher form = FORM.matcher(String.valueOf(text));
    if (!form.matches()) {
      return NONE;
    }
    Map<String, Long> windows = new TreeMap<>();
    WINDOW
        .matcher(form.group(4))
        .results()
        .forEach(window -> windows.put(window.group(1), Long.valueOf(window.group(2))));
    return new RestartRequest(
        Reason.valueOf(form.group(1)), Long.parseLong(form.group(2)), form.group(3), windows);
  }

  List<String> topicList() {
    return List.of(topics.split(",", -1));
  }

  /** Formats the request for a notification or a task setting. */
  public String text() {
    String list =
        windows.entrySet().stream()
            .filter(window -> window.getKey().matches("[\\w.-]+"))
            .map(window -> window.getKey() + "=" + window.getValue() + ",")
            .collect(Collectors.joining());
    return reason
        + " "
        + atMillis
        + " "
        + topics
        + " "
        + list.substring(0, list.lastIndexOf(',', MAX_WINDOW_CHARACTERS) + 1)
        + ";";
  }
}
