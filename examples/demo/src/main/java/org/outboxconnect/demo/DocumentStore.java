package org.outboxconnect.demo;

import java.util.List;
import java.util.Map;
import org.outboxconnect.client.OutboxEvent;

/**
 * A running document store with the shop's collections. Another module has the implementations, so
 * that the usual demo needs none of their SDKs. Thread-safe.
 */
public interface DocumentStore extends AutoCloseable {

  /** The collection of the orders' changes. */
  String ORDERS = "orders";

  /** The collection of the consumer's effects. */
  String SHIPMENTS = "shipments";

  /** Found by {@link java.util.ServiceLoader}. */
  interface Provider {
    /** Starts the server of a value of {@code --store}. */
    DocumentStore start(String store);
  }

  /**
   * A change of an order, or its effect.
   *
   * @param position the key of an effect, so that a repeated one stays visible
   */
  record Entry(String eventId, String orderId, long version, long position) {}

  /** For the relay and the tools. */
  String url();

  /** What the relay's process needs. */
  Map<String, String> environment();

  /** Stores a change and its event in one transaction. */
  void write(Entry change, OutboxEvent event);

  /** Stores an effect and its inbox entry in one transaction, unless it is a duplicate. */
  void apply(Entry effect);

  /** All entries of {@link #ORDERS} or {@link #SHIPMENTS}. */
  List<Entry> entries(String collection);

  @Override
  void close();
}
