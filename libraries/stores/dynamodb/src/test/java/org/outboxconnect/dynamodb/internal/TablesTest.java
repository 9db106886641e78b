package org.outboxconnect.dynamodb.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.outboxconnect.storeadmin.Finding;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableResponse;

/** The emulator has no global tables. */
class TablesTest {
  @Test
  void should_report_each_global_table() {
    DynamoDbClient client =
        new DynamoDbClient() {
          @Override
          public DescribeTableResponse describeTable(DescribeTableRequest request) {
            String version = request.tableName().endsWith("_state") ? null : "2019.11.21";
            return DescribeTableResponse.builder()
                .table(table -> table.tableName(request.tableName()).globalTableVersion(version))
                .build();
          }

          @Override
          public String serviceName() {
            return SERVICE_NAME;
          }

          @Override
          public void close() {}
        };

    assertThat(new Tables(client, Tables.outbox("shop.outbox")).risks())
        .extracting(Finding::subject)
        .containsExactly("shop.outbox");
  }
}
