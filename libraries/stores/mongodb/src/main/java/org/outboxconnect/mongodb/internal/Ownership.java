package org.outboxconnect.mongodb.internal;

import com.mongodb.MongoException;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CountOptions;
import com.mongodb.client.model.Filters;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Distinguishes a collection of Outbox Connect from an application's collection with the same name.
 *
 * @param ours a filter that matches the documents that Outbox Connect stores in the collection
 */
record Ownership(MongoDatabase database, String name, Bson ours) {

  private static final List<String> OTHER_FIELDS = List.of("_id", StoredForm.EXPIRES_AT);

  /**
   * Checks that an outbox or inbox can be installed in the collection. The check fails if the name
   * belongs to a view, or if a document does not match {@code ours}. It also fails if the
   * collection is empty but has a validator or an index of the application.
   *
   * <p>The collection does not have to be empty, because a service may have written to the outbox
   * or inbox before the installation.
   */
  void requireAvailable() {
    if (ifAllowed(this::isView)
        || has(Filters.nor(ours))
        || (!has(ours) && (ifAllowed(this::hasOtherValidator) || ifAllowed(this::hasOtherIndex)))) {
      throw Failure.foreign(name);
    }
  }

  /**
   * Checks that the collection of an existing installation has not been replaced by an
   * application's collection. Unlike {@link #requireAvailable}, this check accepts documents that
   * do not match {@code ours}, provided that at least one document does match. It also accepts
   * indexes that the user has added.
   */
  void requireNotReplaced() {
    if (ifAllowed(this::isView) || ifAllowed(() -> has(Filters.empty()) && !has(ours))) {
      throw Failure.foreign(name);
    }
  }

  private boolean has(Bson filter) {
    return database.getCollection(name).countDocuments(filter, new CountOptions().limit(1)) > 0;
  }

  /** Whether the name belongs to a view. A time series counts as a view too. */
  private boolean isView() {
    return !description().get("type", "collection").equals("collection");
  }

  private boolean hasOtherValidator() {
    Document validator = description().getEmbedded(List.of("options", "validator"), new Document());
    return !validator.isEmpty()
        && !Validator.TITLE.equals(validator.getEmbedded(List.of("$jsonSchema", "title"), ""));
  }

  private Document description() {
    Document found = database.listCollections().filter(Filters.eq("name", name)).first();
    return found == null ? new Document() : found;
  }

  private boolean hasOtherIndex() {
    return database.getCollection(name).listIndexes().into(new ArrayList<>()).stream()
        .flatMap(index -> index.get("key", Document.class).keySet().stream())
        .anyMatch(field -> !StoredForm.SUMMARY.contains(field) && !OTHER_FIELDS.contains(field));
  }

  /**
   * Runs a check, and returns false if the login lacks a privilege for it. Such a check is skipped,
   * so that an application's login can complete an installation even if it lacks some of the
   * privileges to inspect the collections.
   */
  private static boolean ifAllowed(BooleanSupplier question) {
    try {
      return question.getAsBoolean();
    } catch (MongoException e) {
      if (!MongoStore.DENIED.contains(e.getCode())) {
        throw e;
      }
      return false;
    }
  }
}
