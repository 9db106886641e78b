package org.outboxconnect.contract.internal.tracing;

/** A context that is current on one thread until it is closed. */
@FunctionalInterface
public interface Scope extends AutoCloseable {

  /** Has changed nothing. */
  Scope NONE = () -> {};

  @Override
  void close();
}
