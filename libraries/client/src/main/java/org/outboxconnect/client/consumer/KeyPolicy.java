package org.outboxconnect.client.consumer;

/** What happens to later records with a key while an earlier one is dead-lettered. */
public enum KeyPolicy {

  /** The later records are dead-lettered too, which preserves the key's order. */
  WAIT,

  /** The later records are applied, so the dead-lettered record is applied after them, or never. */
  PASS
}
