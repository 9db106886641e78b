package org.outboxconnect.client.consumer;

/** What happens to later records of a key while an earlier one is set aside. */
public enum KeyPolicy {

  /** They are set aside as well, so that the order of the key holds. */
  WAIT,

  /** They are applied, so the record that was set aside comes after them, or never. */
  PASS
}
