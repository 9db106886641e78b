package org.outboxconnect.stack.document;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Programs;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * The DynamoDB emulator {@code moto_server} from the PATH. It ends with this JVM at the latest.
 *
 * <p>A proxy passes it one request at a time, because it loses writes when transactions overlap.
 */
public final class MotoServer implements AutoCloseable {

  /** The region of its URLs. */
  public static final String REGION = "eu-west-1";

  /** For a process that uses it: dummy credentials, and no search for real ones. */
  public static final Map<String, String> ENVIRONMENT =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          "dummy",
          "AWS_SECRET_ACCESS_KEY",
          "dummy",
          "AWS_EC2_METADATA_DISABLED",
          "true");

  private static final String PATCH = "sitecustomize.py";

  private final WorkFolder folder;
  private final int emulatorPort = FreePorts.next();
  private final ChildProcess process;
  private final HttpServer proxy;
  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final AtomicInteger throttledUpdates = new AtomicInteger();
  private volatile long updateIntervalNanos;
  private long nextUpdateNanos = System.nanoTime();
  private final Map<String, String> denied = new ConcurrentHashMap<>();

  private MotoServer() throws IOException {
    Path program =
        Programs.onPath("moto_server", "install conda-forge's packages moto, flask and flask-cors");
    folder = WorkFolder.create();
    process =
        Listeners.start(
            "moto",
            List.of(program.toString(), "-H", Listeners.HOST, "-p", Integer.toString(emulatorPort)),
            environmentWithPatch(folder.folder("python")),
            folder,
            emulatorPort);
    proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
    proxy.createContext("/", this::forward);
    proxy.setExecutor(thread);
    proxy.start();
  }

  private static Map<String, String> environmentWithPatch(Path modules) throws IOException {
    try (InputStream patch = MotoServer.class.getResourceAsStream(PATCH)) {
      Files.copy(Objects.requireNonNull(patch, PATCH), modules.resolve(PATCH));
    }
    Map<String, String> environment = new HashMap<>(ENVIRONMENT);
    environment.put("PYTHONPATH", modules.toString());
    return environment;
  }

  /** Starts it, and gives the AWS SDK in this JVM the dummy credentials. */
  public static MotoServer start() {
    System.getProperties()
        .putAll(
            Map.of(
                "aws.accessKeyId",
                "dummy",
                "aws.secretAccessKey",
                "dummy",
                "aws.disableEc2Metadata",
                "true",
                "sun.net.httpserver.nodelay",
                "true"));
    try {
      return new MotoServer();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void forward(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      HttpRequest.Builder request =
          HttpRequest.newBuilder(endpoint(emulatorPort))
              .POST(HttpRequest.BodyPublishers.ofByteArray(body));
      for (String name : List.of("Authorization", "Content-Type", "X-Amz-Target")) {
        request.header(name, exchange.getRequestHeaders().getFirst(name));
      }
      String operation =
          exchange.getRequestHeaders().getFirst("X-Amz-Target").replaceFirst(".*\\.", "");
      String deniedText = denied.get(operation);
      if (deniedText != null && new String(body, StandardCharsets.UTF_8).contains(deniedText)) {
        answer(
            exchange,
            400,
            "{\"__type\":\"AccessDeniedException\",\"message\":\"Denied\"}"
                .getBytes(StandardCharsets.UTF_8));
      } else if (operation.equals("UpdateItem") && isThrottled()) {
        answer(
            exchange,
            400,
            "{\"__type\":\"ProvisionedThroughputExceededException\",\"message\":\"Throttled\"}"
                .getBytes(StandardCharsets.UTF_8));
      } else {
        HttpResponse<byte[]> response =
            client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        answer(exchange, response.statusCode(), response.body());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isThrottled() {
    long now = System.nanoTime();
    if (updateIntervalNanos > 0 && now - nextUpdateNanos < 0) {
      throttledUpdates.incrementAndGet();
      return true;
    }
    nextUpdateNanos = now + updateIntervalNanos;
    return false;
  }

  private static void answer(HttpExchange exchange, int status, byte[] body) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "application/x-amz-json-1.0");
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  /** Denies an operation such as {@code UpdateItem}, until the result is closed. */
  public AutoCloseable deny(String operation) {
    return deny(operation, "");
  }

  /** The same for only those requests that contain a text. */
  public AutoCloseable deny(String operation, String text) {
    denied.put(operation, text);
    return () -> denied.remove(operation);
  }

  /** Allows only so many {@code UpdateItem} calls a second, until the result is closed. */
  public AutoCloseable throttleUpdates(int perSecond) {
    updateIntervalNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    return () -> updateIntervalNanos = 0;
  }

  /** How many calls it has throttled. */
  public int throttledUpdates() {
    return throttledUpdates.get();
  }

  /** Where clients connect. */
  public int port() {
    return proxy.getAddress().getPort();
  }

  /** The endpoint of a port. */
  public static URI endpoint(int port) {
    return URI.create("http://%s:%d".formatted(Listeners.HOST, port));
  }

  /** The store's URL for the tables of a prefix. */
  public static String url(String prefix, int port) {
    return "dynamodb://%s/%s?endpoint=%s".formatted(REGION, prefix, endpoint(port));
  }

  @Override
  public void close() {
    proxy.stop(0);
    thread.shutdownNow();
    process.kill();
    folder.close();
  }
}
