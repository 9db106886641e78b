package org.outboxconnect.stack.document;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Programs;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.WorkFolder;

/** Google's emulator, if it is installed. It ends with this JVM at the latest. */
public final class FirestoreEmulator implements AutoCloseable {

  /** For a process that uses it: no search for a metadata server. */
  public static final Map<String, String> ENVIRONMENT = Map.of("NO_GCE_CHECK", "true");

  /** Why {@link #jar} is empty, and what to do. */
  public static final String MISSING =
      "The Firestore emulator is not installed. [Hint: install Google's package google-cloud-cli-firestore-emulator, or set FIRESTORE_EMULATOR_JAR]";

  private static final String IN_SDK =
      "platform/cloud-firestore-emulator/cloud-firestore-emulator.jar";

  private final WorkFolder folder = WorkFolder.create();
  private final int port = FreePorts.next();
  private final ChildProcess process;

  private FirestoreEmulator(Path jar) {
    List<String> command =
        JavaCommand.of(
                jar.toString(), "com.google.cloud.datastore.emulator.firestore.CloudFirestore")
            .heapMegabytes(1024)
            .arguments("start", "--host=" + Listeners.HOST, "--port=" + port);
    process = Listeners.start("firestore", command, ENVIRONMENT, folder, port);
  }

  /** Starts it without data. */
  public static FirestoreEmulator start() {
    return new FirestoreEmulator(jar().orElseThrow(() -> new StackException(MISSING)));
  }

  /** Where the environment, the command {@code gcloud} or Google's package has it. */
  public static Optional<Path> jar() {
    return Stream.of(
            Optional.ofNullable(System.getenv("FIRESTORE_EMULATOR_JAR")).map(Path::of),
            Programs.find("gcloud").map(program -> program.resolveSibling("../" + IN_SDK)),
            Optional.of(Path.of("/usr/lib/google-cloud-sdk", IN_SDK)))
        .flatMap(Optional::stream)
        .filter(Files::isReadable)
        .findFirst();
  }

  /** Where it listens. */
  public int port() {
    return port;
  }

  /** The {@code host:port} of a port. */
  public static String address(int port) {
    return Listeners.HOST + ":" + port;
  }

  /** The store's URL for a project. */
  public static String url(String project, int port) {
    return "firestore://%s?emulator=%s".formatted(project, address(port));
  }

  @Override
  public void close() {
    process.kill();
    folder.close();
  }
}
