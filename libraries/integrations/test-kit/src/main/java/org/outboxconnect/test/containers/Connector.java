package org.outboxconnect.test.containers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.outboxconnect.contract.internal.Queries;

/**
 * Creates the CDC connector from its preset, and waits until the connector reads its replication
 * slot.
 */
final class Connector {

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ConnectContainer worker;
  private final Connection database;

  Connector(ConnectContainer worker, Connection database) {
    this.worker = worker;
    this.database = database;
  }

  void start(Map<String, String> settings) throws SQLException {
    try {
      create(configuration(settings));
      awaitStreaming();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot create the connector at " + worker.url(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while the connector was starting", e);
    }
  }

  /**
   * Merges the settings into the preset. The merge runs in PostgreSQL, so that this class needs no
   * JSON library.
   */
  private String configuration(Map<String, String> settings) throws IOException, SQLException {
    try (InputStream preset = ConnectContainer.resource("outbox-cdc.json")) {
      return Queries.one(
          database,
          "SELECT (?::jsonb -> 'config') || jsonb_object(?, ?)",
          row -> row.getString(1),
          new String(preset.readAllBytes(), UTF_8),
          database.createArrayOf("text", settings.keySet().toArray()),
          database.createArrayOf("text", settings.values().toArray()));
    }
  }

  private void create(String configuration) throws IOException, InterruptedException {
    HttpResponse<String> response =
        send(request("config").PUT(HttpRequest.BodyPublishers.ofString(configuration)));
    if (response.statusCode() >= 300) {
      throw new IllegalStateException(
          "Kafka Connect rejected the connector with status %d: %s"
              .formatted(response.statusCode(), response.body()));
    }
  }

  private void awaitStreaming() throws IOException, InterruptedException, SQLException {
    long start = System.nanoTime();
    String streaming = "SELECT FROM pg_stat_replication WHERE state = 'streaming'";
    while (Queries.query(database, streaming, row -> true).isEmpty()) {
      String status = send(request("status")).body();
      if (status.contains("\"state\":\"FAILED\"")
          || System.nanoTime() - start > ConnectContainer.TIMEOUT.toNanos()) {
        throw new IllegalStateException("The connector is not reading its slot. Status: " + status);
      }
      Thread.sleep(200);
    }
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(worker.url() + "/connectors/outbox/" + path))
        .header("Content-Type", "application/json")
        .timeout(ConnectContainer.TIMEOUT);
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
