package org.outboxconnect.mongodb.internal;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import org.bson.Document;
import org.outboxconnect.document.internal.StoredForm;

/**
 * The collection's validator, which fails the transaction of a writer whose event could not be
 * delivered. Its level is moderate, so a relay can still update an invalid event that was stored
 * before the validator existed.
 */
record Validator(MongoDatabase database, String collection) {
  /** The error code for creating a collection that another instance has just created. */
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
      {required: ["published_at"], properties: {published_at: {bsonType: "date"}}}]}}"""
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
   * Adds the validator if it is missing and the user has the privilege. An application's user may
   * create a collection, but seldom change one. In that case, {@code outboxctl doctor} reports the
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
