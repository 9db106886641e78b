package org.outboxconnect.client.consumer;

/** Decides what happens to a record while an earlier record with the same key is a dead letter. */
public enum KeyPolicy {

  /** The later records are dead-lettered too, which preserves the key's order. */
  WAIT,

  /**
   * The later records are applied without waiting. If the dead-lettered record is ever redriven, it
   * is therefore applied out of order.
   */
  PASS
}
