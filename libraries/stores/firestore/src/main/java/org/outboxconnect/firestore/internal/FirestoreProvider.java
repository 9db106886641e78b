package org.outboxconnect.firestore.internal;

import static java.util.Objects.requireNonNullElse;

import com.google.auth.oauth2.GoogleCredentials;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.FirestoreOptions;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.document.internal.Address;
import org.outboxconnect.document.internal.DocumentDatabase;
import org.outboxconnect.document.internal.DocumentProvider;
import org.outboxconnect.document.internal.Failure;

/**
 * Provides the store for URLs of the forms {@code firestore://PROJECT} and {@code
 * firestore://PROJECT/DATABASE}.
 */
public final class FirestoreProvider extends DocumentProvider {

  private static final Pattern FORM =
      Pattern.compile(
          "firestore://([a-z][a-z0-9-]{3,29})(?:/([a-z][a-z0-9-]{0,62}|\\(default\\))?)?(?:\\?emulator=([\\w.-]+:\\d{1,5}))?");

  /** Called by {@link java.util.ServiceLoader}. */
  public FirestoreProvider() {
    super("firestore");
  }

  @Override
  protected Supplier<DocumentDatabase> clients(Address address, Duration timeout) {
    Matcher url =
        address.requireForm(
            FORM,
            "firestore://project or firestore://project/database, optionally with ?emulator=host:port");
    return () ->
        new FirestoreStore(
            connect(url.group(1), requireNonNullElse(url.group(2), "(default)"), url.group(3)),
            timeout);
  }

  /**
   * Creates a client that is not shared with other callers.
   *
   * @param emulator the {@code host:port} of an emulator, to which no real credentials are sent;
   *     null to use Google's service
   */
  public static Firestore connect(String project, String database, @Nullable String emulator) {
    FirestoreOptions.Builder options =
        FirestoreOptions.newBuilder().setProjectId(project).setDatabaseId(database);
    if (emulator != null) {
      return options
          .setEmulatorHost(emulator)
          .setCredentials(new FirestoreOptions.EmulatorCredentials())
          .build()
          .getService();
    }
    if (System.getenv("FIRESTORE_EMULATOR_HOST") == null) {
      try {
        // Load the credentials here instead of leaving that to the SDK, which would hide the cause
        // of a failure.
        options.setCredentials(GoogleCredentials.getApplicationDefault());
      } catch (IOException e) {
        throw new Failure.Known(Failure.NO_CREDENTIALS, String.valueOf(e.getMessage()));
      }
    }
    return options.build().getService();
  }

  @Override
  protected Failure classify(RuntimeException failure) {
    return switch (Status.fromThrowable(failure).getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED -> Failure.UNAVAILABLE;
      case UNAUTHENTICATED -> Failure.LOGIN;
      case PERMISSION_DENIED -> Failure.DENIED;
      case FAILED_PRECONDITION -> Failure.MISSING; // The query needs an index that does not exist.
      default -> Failure.OTHER;
    };
  }
}
