package org.outboxconnect.contract.internal.tracing;

/** A context that is current on one thread until it is closed. */
@FunctionalInterface
public interface Scope extends AutoCloseable {

  /** A scope that has changed nothing, so closing it does nothing. */
  Scope NONE = () -> {};

  @Override
  void close();
}
