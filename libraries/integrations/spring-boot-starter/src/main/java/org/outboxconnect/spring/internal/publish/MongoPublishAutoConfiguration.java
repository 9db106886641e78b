package org.outboxconnect.spring.internal.publish;

import com.mongodb.client.MongoClient;
import java.time.Duration;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.relay.RelayProperties;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.data.mongodb.MongoDatabaseFactory;

/**
 * Creates {@link Outbox} for Spring Data MongoDB if the application has {@code outbox-mongodb}. If
 * the application also has a DataSource, the MongoDB outbox takes precedence.
 */
@AutoConfiguration(before = PublishAutoConfiguration.class)
@ConditionalOnClass(
    name = {
      "org.outboxconnect.mongodb.MongoOutbox",
      "org.springframework.data.mongodb.MongoDatabaseFactory"
    })
public final class MongoPublishAutoConfiguration {

  // This bean is never lazy, because creating it installs the outbox in MongoDB. That must happen
  // before the relay starts.
  @Bean
  @ConditionalOnMissingBean
  @Lazy(false)
  Outbox mongoOutbox(
      MongoClient client,
      MongoDatabaseFactory databases,
      OutboxWriter writer,
      OutboxProperties properties,
      OutsideSends outside,
      Environment environment,
      BeanFactory beans) {
    if (RelayProperties.isEmbedded(environment)
        && !environment.getProperty("outbox.relay.url", "").startsWith("mongodb")) {
      throw new IllegalStateException(
          "outbox.relay.enabled is true, but outbox.relay.url does not name the MongoDB database of the outbox. [Hint: set it to the application's MongoDB URI, including the database]");
    }
    SpringDataMongoOutbox outbox =
        new SpringDataMongoOutbox(
            databases,
            database -> MongoOutbox.of(client, database, properties.getTable(), writer),
            new Events(writer, beans),
            outside,
            PublishAutoConfiguration.onCommit(beans));
    boolean installs =
        properties.getMigrations().isEnabled() && properties.getMigrations().isOutbox();
    if (installs) {
      outbox.current().install();
    }
    Duration retention =
        Binder.get(environment).bind("outbox.housekeeping.retention", Duration.class).isBound()
            ? properties.getHousekeeping().getRetention()
            : null;
    // Store in MongoDB how long published events are kept. Skip this step if the application
    // neither installs the outbox nor sets a retention. Such an application can then start even
    // while MongoDB is unavailable.
    if (installs || retention != null) {
      outbox.current().keepPublishedEvents(retention);
    }
    return outbox;
  }
}
