package org.outboxconnect.connect.internal.delivery.restart;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The message with which restarted tasks tell their connector that Connect has started them.
 *
 * <p>A task asks its connector for a restart with a {@link RestartRequest}. The connector then puts
 * the request and an ID for the restart into the settings of its tasks. This change of the settings
 * makes Connect restart the tasks. Connect may fail to create a new task, so the connector repeats
 * the restart until the tasks answer with this message (see {@link StandingRestart}).
 *
 * @param requestMillis the time of the {@link RestartRequest} that the connector has put into the
 *     tasks' settings, or 0 if the settings contain no request
 * @param restartId the restart's ID in the tasks' settings
 * @param tasks a bit set of the tasks that are answering, in which bit n stands for the task with
 *     index n
 */
record RestartAnswer(long requestMillis, long restartId, long tasks) {

  private static final Pattern ID = Pattern.compile("\\d{1,18}");
  private static final Pattern FORM =
      Pattern.compile("started (\\d{1,18}) (\\d{1,18}) ([0-9a-f]{1,16})");

  /**
   * Returns the answer that a task with these settings has to send. The result is empty if the
   * settings show no restart that waits for an answer.
   */
  static Optional<RestartAnswer> of(Map<String, String> settings, int task) {
    RestartRequest request = RestartRequest.parse(settings.get(RestartRequest.KEY));
    String id = String.valueOf(settings.get(StandingRestart.ID_KEY));
    return ID.matcher(id).matches()
        ? Optional.of(new RestartAnswer(request.atMillis(), Long.parseLong(id), 1L << task))
        : Optional.empty();
  }

  /** Parses an answer. The result is empty for anything but the output of {@link #text}. */
  static Optional<RestartAnswer> parse(String text) {
    Matcher form = FORM.matcher(text);
    return form.matches()
        ? Optional.of(
            new RestartAnswer(
                Long.parseLong(form.group(1)),
                Long.parseLong(form.group(2)),
                Long.parseUnsignedLong(form.group(3), 16)))
        : Optional.empty();
  }

  String text() {
    return "started " + requestMillis + " " + restartId + " " + Long.toHexString(tasks);
  }

  boolean isFrom(int task) {
    return (tasks & (1L << task)) != 0;
  }

  /** Whether the tasks were restarted for this request or a later one. */
  boolean follows(RestartRequest request) {
    return requestMillis >= request.atMillis();
  }

  /**
   * Returns an answer with the tasks of both answers. If the other answer belongs to a different
   * restart, this answer is returned unchanged.
   */
  RestartAnswer with(RestartAnswer other) {
    return other.requestMillis == requestMillis && other.restartId == restartId
        ? new RestartAnswer(requestMillis, restartId, tasks | other.tasks)
        : this;
  }
}
