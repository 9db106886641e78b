package org.outboxconnect.compatibility;

import com.google.cloud.firestore.Firestore;
import com.mongodb.client.MongoClient;
import com.mongodb.client.model.Filters;
import java.math.BigInteger;
import javax.sql.DataSource;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** Reads the marks that a relay since 0.4.0 puts on the events behind a parked one. */
final class HeldEvents {

  private HeldEvents() {}

  static long count(Store.Location store) throws Exception {
    return switch (store.client()) {
      case MongoClient mongo ->
          mongo
              .getDatabase(store.name())
              .getCollection("outbox")
              .countDocuments(Filters.eq("relay_held", true));
      case DynamoDbClient dynamo ->
          dynamo.scanPaginator(scan -> scan.tableName(store.name() + ".outbox")).items().stream()
              .filter(item -> item.containsKey("pending"))
              .filter(item -> new BigInteger(item.get("pending").n()).testBit(64))
              .count();
      case Firestore firestore ->
          firestore
              .collection("outbox")
              .whereGreaterThanOrEqualTo("pending", 64)
              .get()
              .get()
              .size();
      default ->
          new Database((DataSource) store.client())
              .column("SELECT 1 FROM outbox WHERE held = 1 AND published_at IS NULL")
              .size();
    };
  }
}
