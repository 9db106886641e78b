package org.outboxconnect.bench.writer;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.OutboxEvent;

/** A service's transaction: a read, an update, two inserts, and then the event. */
final class Order implements Call {

  static final String TABLES =
      """
      CREATE TABLE products (id int PRIMARY KEY, price numeric, stock bigint);
      INSERT INTO products SELECT id, 10, 1e9 FROM generate_series(0, 999) AS id;
      CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer int, created_at timestamptz DEFAULT now());
      CREATE TABLE order_lines (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, product int, quantity int);
      GRANT SELECT, INSERT, UPDATE ON products, orders, order_lines TO PUBLIC\
      """;

  private static final List<String> STATEMENTS =
      List.of(
          "SELECT price FROM products WHERE id = ?",
          "UPDATE products SET stock = stock - 1 WHERE id = ?",
          "INSERT INTO orders (customer) VALUES (?)",
          "INSERT INTO order_lines (product, quantity) VALUES (?, 1)");

  private final Call event;
  private int orders;

  Order(Call event) {
    this.event = event;
  }

  @Override
  public void write(Connection connection, List<OutboxEvent> events) throws SQLException {
    int product = orders++ % 1000;
    for (String sql : STATEMENTS) {
      try (PreparedStatement statement = connection.prepareStatement(sql)) {
        statement.setInt(1, product);
        statement.execute();
      }
    }
    event.write(connection, events);
  }
}
