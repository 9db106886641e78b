package org.outboxconnect.client.internal.tracing;

import static org.outboxconnect.contract.internal.HeaderNames.BAGGAGE;
import static org.outboxconnect.contract.internal.HeaderNames.TRACEPARENT;
import static org.outboxconnect.contract.internal.HeaderNames.TRACESTATE;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.HeadersJson;
import org.outboxconnect.contract.internal.Baggage;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.Traceparent;
import org.outboxconnect.contract.internal.Tracestate;

/**
 * The trace headers that one call of the writer adds to its events. They are the W3C headers {@code
 * traceparent}, {@code tracestate} and {@code baggage}. A header is included only if its value is
 * well-formed. Without a {@code traceparent}, the other two headers are not included either. If the
 * caller has set any of these headers on an event, none of them is added to that event.
 *
 * @param members the trace headers, each as a member of a JSON object in the form {@code
 *     "name":"value"}. They are in the order of their importance: {@code traceparent}, {@code
 *     tracestate}, {@code baggage}. The list is empty if there is no context
 */
public record TraceContext(List<String> members) {

  /** The context of an event that is written outside a trace. */
  public static final TraceContext NONE = new TraceContext(List.of());

  /** Copies the members. */
  public TraceContext {
    members = List.copyOf(members);
  }

  /**
   * Creates a context from those of the given values that are well-formed. If there is no
   * well-formed {@code traceparent}, the context is empty, because the other two headers only
   * supplement the {@code traceparent}.
   *
   * @param values the header values, by lowercase name
   */
  public static TraceContext of(Map<String, String> values) {
    String traceparent = Traceparent.trim(values.getOrDefault(TRACEPARENT, ""));
    // A valid traceparent of a future W3C version can end in any characters, so also check that
    // PostgreSQL can store them.
    if (!Traceparent.isValid(traceparent) || Text.unstorable(traceparent).isPresent()) {
      return NONE;
    }
    List<String> members = new ArrayList<>();
    members.add(member(TRACEPARENT, traceparent));
    String tracestate = Traceparent.trim(values.getOrDefault(TRACESTATE, ""));
    // A long tracestate is not shortened here, because the relay shortens it, and counts how often
    // it has had to do so.
    if (Tracestate.of(tracestate).hasMembers()) {
      members.add(member(TRACESTATE, tracestate));
    }
    String baggage = values.getOrDefault(BAGGAGE, "");
    if (Baggage.isValid(baggage)) {
      members.add(member(BAGGAGE, baggage));
    }
    return new TraceContext(members);
  }

  private static String member(String name, String value) {
    StringBuilder json = new StringBuilder();
    HeadersJson.appendMember(json, name, value);
    return json.toString();
  }

  /**
   * Adds the trace headers to an event's headers, unless the event already has a trace header.
   * Tracing must not make an event fail by exceeding the size limit of its headers. If the trace
   * headers do not all fit, this method therefore leaves some out, the least important first.
   *
   * @param names the names of the event's own headers
   * @param room the number of bytes by which the headers may still grow. Their size is measured in
   *     the text that PostgreSQL outputs for a jsonb value
   */
  public HeadersJson addTo(HeadersJson headers, Set<String> names, int room) {
    if (members.isEmpty() || names.stream().anyMatch(HeaderNames::isTracing)) {
      return headers;
    }
    HeadersJson added = headers;
    int left = room;
    for (String member : members) {
      HeadersJson next = added.with(member);
      left -= next.renderedBytes() - added.renderedBytes();
      if (left < 0) {
        break;
      }
      added = next;
    }
    return added;
  }
}
