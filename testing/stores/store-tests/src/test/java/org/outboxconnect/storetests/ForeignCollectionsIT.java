package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import com.mongodb.client.model.CreateCollectionOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.ValidationOptions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.storeadmin.internal.Installable;
import org.outboxconnect.testing.RequiredTool;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;

/** Installations and removals beside a collection of the application that has one of our names. */
@Tag("extended")
@Timeout(180)
class ForeignCollectionsIT {

  @Nested
  @RequiredTool("mongod")
  class OnMongoDb extends OnAnyStore<MongoTestStore> {
    OnMongoDb() {
      super(new MongoTestStore());
    }

    @ParameterizedTest
    @FieldSource("NAMES")
    void should_refuse_when_the_application_has_the_name(String name) {
      store.database.getCollection(name).insertOne(new Document(PERSON));
      assertNotTakenOver(name);

      store.database.getCollection(name).drop();
      store.database.createView(name, "people", List.of());
      assertNotTakenOver(name);

      store.database.getCollection(name).drop();
      store.database.getCollection(name).createIndex(Indexes.ascending("recipient"));
      assertNotTakenOver(name);

      store.database.getCollection(name).drop();
      store.database.createCollection(
          name,
          new CreateCollectionOptions()
              .validationOptions(new ValidationOptions().validator(Filters.exists("recipient"))));
      assertNotTakenOver(name);
      assertThat(store.database.listCollectionNames()).containsOnly(name, "system.views");
    }

    @ParameterizedTest
    @CsvSource({"outbox", "outbox_counters", "outbox_state"})
    void should_refuse_when_a_collection_has_replaced_one_of_ours(String name) {
      store.install();
      store.database.getCollection("outbox").dropIndex("outbox_connect_age");
      store.database.getCollection(name).drop();
      store.database.getCollection(name).insertOne(new Document(PERSON));

      assertRefused(store.outbox()::removal, name);
      assertRefused(store.writer::install, name);
    }

    @Test
    void should_resume_when_only_the_documents_and_an_added_index_are_left() {
      installAndUse();
      NAMES.forEach(name -> store.database.getCollection(name).dropIndexes());
      NAMES.forEach(
          name -> store.database.getCollection(name).createIndex(Indexes.ascending("tenant")));
      store.database.getCollection("outbox_state").deleteOne(Filters.eq("state"));

      store.install();

      assertThat(store.outbox().installation()).isEmpty();
    }
  }

  @Nested
  @RequiredTool("moto_server")
  class OnDynamoDb extends OnAnyStore<DynamoDbTestStore> {
    private final DynamoDbClient client = DynamoDbTestStore.CLIENT;

    OnDynamoDb() {
      super(new DynamoDbTestStore());
    }

    @ParameterizedTest
    @CsvSource({"outbox, id", "outbox_state, id", "outbox_state, kind name", "inbox, entry"})
    void should_refuse_when_the_application_has_the_name(String name, String key) {
      createWithItem(name, key);

      assertNotTakenOver(name);
    }

    @ParameterizedTest
    @CsvSource({"outbox_state, id", "outbox_state, kind name", "inbox, id"})
    void should_refuse_when_a_table_has_replaced_one_of_ours(String name, String key) {
      store.install();
      client.deleteTable(request -> request.tableName(table(name)));
      createWithItem(name, key);

      assertRefused(partOf(name)::removal, name);
    }

    @Test
    void should_refuse_when_an_inbox_of_the_application_has_our_key_and_expiry() {
      createWithItem("inbox", "id");
      assertRefused(store.admin().inbox()::installation, "inbox");

      expireInbox("expires_at");
      assertRefused(store.admin().inbox()::removal, "inbox");
    }

    @Test
    void should_refuse_when_an_empty_inbox_has_another_expiry() {
      create("inbox", List.of("id"));
      expireInbox("ttl");

      assertRefused(store.admin().inbox()::installation, "inbox");
      assertRefused(store.admin().inbox()::removal, "inbox");
    }

    @Test
    void should_resume_when_the_expiry_is_missing() {
      create("inbox", List.of("id"));

      store.install();

      assertThat(store.admin().inbox().isInstalled()).isTrue();
    }

    private void expireInbox(String attribute) {
      client.updateTimeToLive(request ->
          request
              .tableName(table("inbox"))
              .timeToLiveSpecification(ttl -> ttl.enabled(true).attributeName(attribute)));
    }

    private void createWithItem(String name, String key) {
      List<String> attributes = List.of(key.split(" ", -1));
      create(name, attributes);
      Map<String, AttributeValue> item =
          new HashMap<>(Map.of("expires_at", AttributeValue.fromN("4000000000")));
      attributes.forEach(attribute -> item.put(attribute, fromS("a")));
      client.putItem(request -> request.tableName(table(name)).item(item));
    }

    private void create(String name, List<String> key) {
      List<AttributeDefinition> attributes =
          key.stream()
              .map(each ->
                  AttributeDefinition.builder().attributeName(each).attributeType("S").build())
              .toList();
      List<KeySchemaElement> schema =
          key.stream()
              .map(each ->
                  KeySchemaElement.builder()
                      .attributeName(each)
                      .keyType(each.equals(key.get(0)) ? "HASH" : "RANGE")
                      .build())
              .toList();
      client.createTable(request ->
          request
              .tableName(table(name))
              .billingMode(BillingMode.PAY_PER_REQUEST)
              .attributeDefinitions(attributes)
              .keySchema(schema));
    }

    private String table(String name) {
      return store.name + "." + name;
    }
  }

  @Nested
  @NeedsFirestore
  class OnFirestore extends OnAnyStore<FirestoreTestStore> {
    OnFirestore() {
      super(new FirestoreTestStore());
    }

    @ParameterizedTest
    @FieldSource("NAMES")
    void should_refuse_when_the_application_has_the_name(String name) throws Exception {
      store.firestore.collection(name).document("state").set(PERSON).get();

      assertNotTakenOver(name);
    }

    @ParameterizedTest
    @FieldSource("NAMES")
    void should_refuse_the_removal_when_the_application_shares_a_collection(String name)
        throws Exception {
      installAndUse();
      store.firestore.collection(name).add(PERSON).get();

      assertRefused(partOf(name)::removal, name);
    }
  }

  abstract static class OnAnyStore<S extends TestStore> {
    static final List<String> NAMES = List.of("outbox", "outbox_counters", "outbox_state", "inbox");

    /** Our own records have fields with these names too. */
    static final Map<String, Object> PERSON =
        Map.of("last", "Smith", "text", "Hello", "version", "draft");

    @AutoClose final S store;

    OnAnyStore(S store) {
      this.store = store;
    }

    @Test
    void should_name_and_remove_the_collections_when_they_are_ours() {
      installAndUse();

      for (String name : List.of("outbox_state", "inbox")) {
        Installable.Change removal = partOf(name).removal().orElseThrow();
        assertThat(removal.description()).contains(name);
        removal.action().run();
        assertThat(partOf(name).removal()).isEmpty();
      }
    }

    void installAndUse() {
      store.install();
      store.consume("shipping", UUID.randomUUID(), OutboxEvent.of("order", "a", "Placed", "1"));
    }

    Installable partOf(String name) {
      return name.equals("inbox") ? store.admin().inbox() : store.outbox();
    }

    void assertNotTakenOver(String name) {
      assertThat(partOf(name).removal()).isEmpty();
      assertThat(store.admin().outboxes()).isEmpty();
      assertRefused(partOf(name)::installation, name);
    }

    static void assertRefused(Runnable step, String name) {
      assertThatThrownBy(step::run).hasMessageContainingAll(name + "]", "[Hint: ");
    }
  }
}
