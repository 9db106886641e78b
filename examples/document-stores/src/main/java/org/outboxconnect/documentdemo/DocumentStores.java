package org.outboxconnect.documentdemo;

import java.time.Duration;
import org.outboxconnect.demo.DocumentStore;

/** Starts the store that the demo asks for. */
public final class DocumentStores implements DocumentStore.Provider {

  static final String NAME = "shop";
  static final String CONSUMER = "shipping";
  static final Duration RETENTION = Duration.ofDays(30);

  /** Called by {@link java.util.ServiceLoader}. */
  public DocumentStores() {}

  @Override
  public DocumentStore start(String store) {
    return switch (store) {
      case "mongodb" -> new MongoShop();
      case "dynamodb" -> new DynamoDbShop();
      default -> new FirestoreShop();
    };
  }
}
