package org.outboxconnect.stack.sql;

import java.net.URISyntaxException;
import java.nio.file.Path;
import org.outboxconnect.stack.process.StackException;

/** A database other than PostgreSQL. */
public enum SqlProduct {
  /** Needs {@code mysqld} on the PATH. */
  MYSQL("com.mysql.cj.jdbc.Driver"),
  /** Needs {@code mariadbd} and {@code mariadb-install-db} on the PATH. */
  MARIADB("org.mariadb.jdbc.Driver"),
  /** Runs as a TCP server, from the jar of its driver. */
  H2("org.h2.Driver"),
  /** A file for each database, without a server. */
  SQLITE("org.sqlite.JDBC");

  private final String driver;

  SqlProduct(String driver) {
    this.driver = driver;
  }

  /** The jar of its driver on this class path, for other processes. */
  public Path driverJar() {
    try {
      return Path.of(
          Class.forName(driver).getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (ClassNotFoundException | URISyntaxException e) {
      throw new StackException(
          "Cannot find %s. [Hint: add the driver to the class path]".formatted(driver), e);
    }
  }
}
