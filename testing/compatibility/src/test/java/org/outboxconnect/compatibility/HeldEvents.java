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
    if (store.client() instanceof MongoClient mongo) {
      return mongo
          .getDatabase(store.name())
          .getCollection("outbox")
          .countDocuments(Filters.eq("relay_held", true));
    } else if (store.client() instanceof DynamoDbClient dynamo) {
      return dynamo.scanPaginator(scan -> scan.tableName(store.name() + ".outbox")).items().stream()
          .filter(item -> item.containsKey("pending"))
          .filter(item -> new BigInteger(item.get("pending").n()).testBit(64))
          .count();
    } else if (store.client() instanceof Firestore firestore) {
      return firestore
          .collection("outbox")
          .whereGreaterThanOrEqualTo("pending", 64)
          .get()
          .get()
          .size();
    }
    return new Database((DataSource) store.client())
        .column("SELECT 1 FROM outbox WHERE held = 1 AND published_at IS NULL")
        .size();
  }
}
