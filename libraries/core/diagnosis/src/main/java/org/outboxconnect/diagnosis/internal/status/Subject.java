package org.outboxconnect.diagnosis.internal.status;

import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * What a finding is about.
 *
 * @param server the name of the configured server
 * @param type the kind of subject, such as a slot or a connector
 * @param schema the schema of an outbox or of a consumer's inbox; empty for the other types of
 *     subject
 * @param name the subject's name, without the schema
 */
public record Subject(String server, Type type, String schema, String name) {

  /** The kinds of subject. */
  public enum Type {
    OUTBOX,
    CONSUMER,
    CONNECTOR,
    SLOT,
    SERVER
  }

  /** Returns the subject that stands for a server itself. */
  public static Subject of(String server) {
    return new Subject(server, Type.SERVER, "", server);
  }

  /** Returns the subject that stands for an outbox. */
  public static Subject of(String server, OutboxWatch outbox) {
    return new Subject(server, Type.OUTBOX, outbox.schema(), outbox.table());
  }

  /** The name, with the schema for an outbox. */
  public String fullName() {
    return type == Type.OUTBOX ? schema + "." + name : name;
  }

  @Override
  public String toString() {
    String own = Words.label(type) + " " + fullName();
    return type == Type.SERVER ? own : own + " of server " + server;
  }
}
