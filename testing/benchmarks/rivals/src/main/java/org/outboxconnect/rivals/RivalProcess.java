package org.outboxconnect.rivals;

import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/**
 * Runs one library. Takes its name, the database's user and password, and the brokers.
 *
 * <p>Each input line is a request number and a command. The reply has that number and the {@link
 * System#nanoTime} at which the command was done. Any failure ends the process.
 *
 * <ul>
 *   <li>{@code start URL TOPIC THREADS BATCH LINGER} begins a run.
 *   <li>{@code write SEQUENCE} commits one event. Several of these can run at once.
 *   <li>{@code drain FROM COUNT} writes a backlog, and starts to drain it.
 *   <li>{@code stop} ends the run.
 * </ul>
 */
public final class RivalProcess {

  /** For the writers and the library's poller, beside one for each of its threads. */
  private static final int FURTHER_CONNECTIONS = 6;

  private final PrintStream replies = System.out;
  private final BufferedReader commands =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
  private final ExecutorService writers = Executors.newCachedThreadPool();

  private RivalProcess() {}

  public static void main(String[] arguments) throws Exception {
    RivalProcess process = new RivalProcess();
    System.setOut(System.err); // for the libraries' logs
    LoggingSystem.get(RivalProcess.class.getClassLoader()).setLogLevel("ROOT", LogLevel.ERROR);
    System.setProperty(LoggingSystem.SYSTEM_PROPERTY, LoggingSystem.NONE); // keeps that level
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    process.serve(arguments[0], arguments[1], arguments[2], arguments[3]);
  }

  private void serve(String name, String user, String password, String brokers) throws Exception {
    for (String line; (line = commands.readLine()) != null; ) {
      String[] start = line.split(" ", -1);
      int threads = Integer.parseInt(start[4]);
      Map<String, Object> kafka =
          Map.of("bootstrap.servers", brokers, "linger.ms", start[6], "batch.size", 131_072);
      String stop;
      try (HikariDataSource pool = new HikariDataSource();
          Producer<String, String> producer =
              new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
        pool.setJdbcUrl(start[2]);
        pool.setUsername(user);
        pool.setPassword(password);
        pool.setMaximumPoolSize(threads + FURTHER_CONNECTIONS);
        Library library =
            start(name, new Setup(pool, producer, start[3], threads, Integer.parseInt(start[5])));
        reply(start[0]);
        stop = runUntilStop(new Events(library, pool));
        library.stop();
      }
      reply(stop);
    }
    writers.shutdown();
  }

  private static Library start(String name, Setup setup) {
    return switch (name) {
      case "namastack" -> new Namastack(setup);
      case "gruelbox" -> new Gruelbox(setup);
      case "modulith" -> new Modulith(setup);
      default -> throw new IllegalArgumentException("Unknown library [%s]".formatted(name));
    };
  }

  /** Returns the request number of the stop. */
  private String runUntilStop(Events events) throws IOException, SQLException {
    for (String line; (line = commands.readLine()) != null; ) {
      String[] words = line.split(" ", -1);
      switch (words[1]) {
        case "write" ->
            writers.execute(() -> {
              events.write(Integer.parseInt(words[2]), 1);
              reply(words[0]);
            });
        case "drain" -> {
          events.drainBacklog(Integer.parseInt(words[2]), Integer.parseInt(words[3]));
          reply(words[0]);
        }
        case "stop" -> {
          return words[0];
        }
        default -> throw new IOException("Unknown command [%s]".formatted(line));
      }
    }
    throw new IOException("The input ended during a run");
  }

  private void reply(String request) {
    long done = System.nanoTime();
    replies.println(request + " " + done);
  }
}
