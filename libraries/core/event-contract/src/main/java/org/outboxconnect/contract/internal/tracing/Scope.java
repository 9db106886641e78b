package org.outboxconnect.contract.internal.tracing;

/** Keeps a trace context current on one thread until the scope is closed. */
@FunctionalInterface
public interface Scope extends AutoCloseable {

  /** A scope that has changed nothing, so closing it does nothing. */
  Scope NONE = () -> {};

  @Override
  void close();
}
