package org.outboxconnect.mongodb.internal;

import com.mongodb.client.FindIterable;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.model.Filters;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.conversions.Bson;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Converts MongoDB documents into items. An {@link Item} represents a stored event in a form that
 * all document stores share. This class reads the raw BSON values, because a codec could fail on an
 * unexpected value or change it.
 */
final class Documents {
  static final int PAGE = 2_000;

  private static final int UUID_BYTES = 16;
  private static final JsonWriterSettings EXACT =
      JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();

  private Documents() {}

  static Cursor cursor(FindIterable<BsonDocument> query) {
    MongoCursor<BsonDocument> documents = query.batchSize(PAGE).cursor();
    return new Cursor() {
      @Override
      public @Nullable List<Item> nextPage() {
        if (!documents.hasNext()) {
          return null;
        }
        List<Item> page = new ArrayList<>();
        do {
          page.add(item(documents.next()));
        } while (documents.available() > 0);
        return page;
      }

      @Override
      public void close() {
        documents.close();
      }
    };
  }

  /**
   * Converts a document into an item. The item's key is the document's {@code _id}, if that is a
   * string that does not begin with an opening brace. Any other {@code _id} is encoded as extended
   * JSON, which {@link #withKeys} recognizes by that brace.
   */
  static Item item(BsonDocument document) {
    BsonValue id = document.get("_id");
    return Item.of(
        id instanceof BsonString text && !text.getValue().startsWith("{")
            ? text.getValue()
            : new BsonDocument("_id", id).toJson(EXACT),
        name -> name.equals(StoredForm.ID) ? eventId(id) : valueOf(document.get(name)));
  }

  /**
   * Reads an event ID, and converts a standard binary UUID into a string. The legacy binary subtype
   * is not converted, because it has no defined byte order.
   */
  private static @Nullable Object eventId(@Nullable BsonValue id) {
    return id instanceof BsonBinary binary
            && binary.getType() == BsonBinarySubType.UUID_STANDARD.getValue()
            && binary.getData().length == UUID_BYTES
        ? binary.asUuid().toString()
        : valueOf(id);
  }

  private static @Nullable Object valueOf(@Nullable BsonValue value) {
    return value == null
        ? null
        : switch (value.getBsonType()) {
          case NULL -> null;
          case STRING -> value.asString().getValue();
          case INT32, INT64 -> value.asNumber().longValue();
          case DOUBLE -> value.asDouble().getValue();
          case DECIMAL128 -> value.asDecimal128().getValue();
          case BOOLEAN -> value.asBoolean().getValue();
          case DATE_TIME -> Instant.ofEpochMilli(value.asDateTime().getValue());
          default -> value;
        };
  }

  static Bson withKeys(Stream<String> keys) {
    return Filters.in(
        "_id",
        keys.map(key ->
                key.startsWith("{") ? BsonDocument.parse(key).get("_id") : new BsonString(key))
            .toList());
  }
}
