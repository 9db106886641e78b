package org.outboxconnect.monitor.internal.config;

import java.util.List;
import java.util.Set;

/** Slot selections for tests. */
public final class Selections {

  /** Selects every slot, and does not require any particular slot to exist. */
  public static final SlotSelection ALL = new SlotSelection(List.of("*"), List.of(), Set.of());

  private Selections() {}
}
