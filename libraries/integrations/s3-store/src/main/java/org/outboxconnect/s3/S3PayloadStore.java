package org.outboxconnect.s3;

import static java.util.Objects.requireNonNull;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.UnreadablePayloadException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Stores each payload as the object {@code s3://bucket/prefix/name}, and reads no other location.
 * Thread-safe.
 *
 * <p>A writer needs {@code s3:PutObject}. A consumer needs {@code s3:GetObject} and {@code
 * s3:ListBucket}. Without {@code s3:ListBucket}, S3 reports a missing object as "access denied".
 * The consumer would then keep retrying instead of dead-lettering the record.
 */
public final class S3PayloadStore implements PayloadStore {

  private static final Pattern NAME = Pattern.compile("[a-z0-9-]{1,128}");
  private static final Pattern BUCKET = Pattern.compile("[\\w.-]{3,255}");
  private static final Pattern FOLDER = Pattern.compile("(?!\\.\\.?$)[\\w.=-]+");
  // S3 limits an object's key to 1,024 bytes. The key consists of the prefix and the name, so this
  // limit leaves room for the name.
  private static final int MAX_PREFIX_LENGTH = 800;

  private final S3Client s3;
  private final String bucket;
  private final String prefix;

  private S3PayloadStore(S3Client s3, String bucket, String prefix) {
    this.s3 = s3;
    this.bucket = bucket;
    this.prefix = prefix;
  }

  /**
   * Creates a store, without connecting.
   *
   * @param s3 the client, which supplies the region, credentials and timeouts; the caller closes it
   * @param prefix folders such as {@code outbox/orders}, or empty for the top of the bucket
   * @throws IllegalArgumentException if the bucket or the prefix is not valid
   */
  public static S3PayloadStore of(S3Client s3, String bucket, String prefix) {
    requireNonNull(s3, "s3");
    if (!BUCKET.matcher(requireNonNull(bucket, "bucket")).matches()) {
      throw new IllegalArgumentException(
          "[%s] is not a bucket name. [Hint: give it without s3:// and without a prefix]"
              .formatted(bucket));
    }
    return new S3PayloadStore(s3, bucket, prefix.isEmpty() ? "" : folders(prefix));
  }

  private static String folders(String prefix) {
    String path = prefix.endsWith("/") ? prefix.substring(0, prefix.length() - 1) : prefix;
    if (path.length() > MAX_PREFIX_LENGTH
        || !Arrays.stream(path.split("/", -1)).allMatch(FOLDER.asMatchPredicate())) {
      throw new IllegalArgumentException(
          ("Prefix [%s] is not valid: expected at most %d characters, in folder names of a-z A-Z"
                  + " 0-9 . _ = - other than . and .. [Hint: for example outbox/orders]")
              .formatted(prefix, MAX_PREFIX_LENGTH));
    }
    return path + "/";
  }

  @Override
  public String put(String name, byte[] payload) throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("An object's name must match " + NAME);
    }
    try {
      // Pass the payload as a stream. The alternative, RequestBody.fromBytes, would copy it.
      s3.putObject(
          request -> request.bucket(bucket).key(prefix + name),
          RequestBody.fromContentProvider(
              () -> new ByteArrayInputStream(payload), payload.length, "application/octet-stream"));
      return base() + name;
    } catch (SdkException e) {
      throw failed("write to", e);
    }
  }

  @Override
  public InputStream open(String location) throws IOException {
    String name = location.startsWith(base()) ? location.substring(base().length()) : "";
    if (!NAME.matcher(name).matches()) {
      throw new UnreadablePayloadException("the stored payload is not in " + base());
    }
    try {
      return new Download(s3.getObject(request -> request.bucket(bucket).key(prefix + name)));
    } catch (NoSuchKeyException e) {
      throw new UnreadablePayloadException("the stored payload is missing: " + location);
    } catch (InvalidObjectStateException e) {
      throw new UnreadablePayloadException("the stored payload is archived: " + location);
    } catch (SdkException e) {
      throw failed("read from", e);
    }
  }

  private String base() {
    return "s3://" + bucket + "/" + prefix;
  }

  /**
   * Converts the SDK's failure into an {@link IOException}. The new exception's message omits S3's
   * error message, because that message can quote the signed request.
   */
  private IOException failed(String action, SdkException e) {
    String problem =
        e instanceof S3Exception answer && answer.awsErrorDetails() != null
            ? "HTTP %d %s".formatted(answer.statusCode(), answer.awsErrorDetails().errorCode())
            : (e.getCause() == null ? e : e.getCause()).getClass().getName();
    return new IOException("Cannot %s %s: %s".formatted(action, base(), problem), e);
  }
}
