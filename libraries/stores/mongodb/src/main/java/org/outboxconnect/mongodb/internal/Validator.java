package org.outboxconnect.mongodb.internal;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import org.bson.Document;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Installs the MongoDB schema validator of an outbox's collection of events. If a writer inserts an
 * invalid event, which a relay would be unable to deliver, the validator makes the writer's
 * transaction fail. The {@code validationLevel} is {@code moderate}, so a relay can still update an
 * invalid event that was stored before the validator existed.
 */
record Validator(MongoDatabase database, String collection) {
  /**
   * The error code for creating a collection that already exists. This error occurs if another
   * process has just created the collection.
   */
  private static final int NAMESPACE_EXISTS = 48;

  static final String TITLE = "Outbox Connect event";

  static final String OPTIONS =
      """
      validationLevel: "moderate", validator: {$jsonSchema: {title: "%s", anyOf: [
        {required: ["aggregate_type", "aggregate_id", "event_type", "sequence", "payload", "pending", "created_at"], properties: {
          _id: {bsonType: ["string", "binData"], pattern: "^%s$"},
          aggregate_type: {bsonType: "string"}, aggregate_id: {bsonType: "string"}, event_type: {bsonType: "string"},
          payload: {bsonType: "string"}, headers: {bsonType: ["string", "null"]}, created_at: {bsonType: "date"},
          sequence: {bsonType: "number", minimum: 1, multipleOf: 1}, pending: {bsonType: "number", minimum: 0, maximum: 63, multipleOf: 1}}},
        {required: ["published_at"], properties: {published_at: {bsonType: "date"}}}]}}\
      """
          .formatted(TITLE, StoredForm.UUID_FORM);

  /**
   * Whether the collection has no validator. False if it has another validator than ours, or if the
   * user may not list collections.
   */
  boolean isMissing() {
    try {
      Document found = database.listCollections().filter(Filters.eq("name", collection)).first();
      return found == null
          || found.get("options", new Document()).get("validator", new Document()).isEmpty();
    } catch (MongoCommandException e) {
      throwUnlessDenied(e);
      return false;
    }
  }

  /**
   * Adds the validator if it is missing and the user has the privilege. An application's database
   * user is usually allowed to create a collection, but seldom to modify an existing collection. If
   * the privilege is missing, this method adds nothing, and {@code outboxctl doctor} reports the
   * missing validator.
   */
  void install() {
    if (!isMissing()) {
      return;
    }
    boolean exists =
        database.listCollections().filter(Filters.eq("name", collection)).first() != null;
    Document command = new Document(exists ? "collMod" : "create", collection);
    command.putAll(Document.parse("{" + OPTIONS + "}"));
    try {
      database.runCommand(command);
    } catch (MongoCommandException e) {
      if (e.getErrorCode() != NAMESPACE_EXISTS) {
        throwUnlessDenied(e);
      }
    }
  }

  private static void throwUnlessDenied(MongoCommandException failure) {
    if (!MongoStore.DENIED.contains(failure.getErrorCode())) {
      throw failure;
    }
  }
}
