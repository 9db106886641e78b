package org.outboxconnect.it.comparison;

/** Something that a test or an operator does. */
@FunctionalInterface
interface Action {

  void run() throws Exception;
}
