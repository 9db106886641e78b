package org.outboxconnect.it.cdc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

/** Writes events through the array form of a write function. */
record BatchWriter(CdcPipeline pipeline) {

  /** Calls one of the write functions with all events at once, as a service may. */
  void write(String function, String aggregateType, List<Event> events) throws SQLException {
    try (Connection service = pipeline.service();
        PreparedStatement call =
            service.prepareStatement("SELECT " + function + "(?::uuid[], ?, ?, ?, ?, ?)")) {
      List<List<String>> columns =
          List.of(
              events.stream().map(Event::id).toList(),
              Collections.nCopies(events.size(), aggregateType),
              events.stream().map(Event::aggregateId).toList(),
              Collections.nCopies(events.size(), "Größe \"geändert\""),
              events.stream().map(Event::payload).toList(),
              events.stream().map(Event::headers).toList());
      for (int i = 0; i < columns.size(); i++) {
        call.setArray(i + 1, service.createArrayOf("text", columns.get(i).toArray()));
      }
      call.execute();
      service.commit();
    }
  }

  /** One event. */
  record Event(String id, String aggregateId, String payload, String headers) {}
}
