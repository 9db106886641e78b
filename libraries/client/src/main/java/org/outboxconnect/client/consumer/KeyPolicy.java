package org.outboxconnect.client.consumer;

/** What happens to later records with a key while an earlier one is dead-lettered. */
public enum KeyPolicy {

  /** They are dead-lettered too, which preserves the key's order. */
  WAIT,

  /** They are applied, so the dead-lettered record is applied after them, or never. */
  PASS
}
