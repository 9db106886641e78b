package org.outboxconnect.dynamodb.internal;

import java.net.URI;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.document.internal.Address;
import org.outboxconnect.document.internal.DocumentDatabase;
import org.outboxconnect.document.internal.DocumentProvider;
import org.outboxconnect.document.internal.Failure;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;

/**
 * Provides the store for URLs of the form {@code dynamodb://REGION/PREFIX}. The tables are named
 * {@code PREFIX.outbox} and so on.
 */
public final class DynamoDbProvider extends DocumentProvider {

  private static final Pattern FORM =
      Pattern.compile(
          "dynamodb://([a-z]+(?:-[a-z]+)+-\\d+)/([\\w-]{1,100})(?:\\?endpoint=(https?://[^&?#\\s]+))?");

  private static final Pattern PROFILE_REASON =
      Pattern.compile(
          "(?s)Unable to load credentials.*? : \\[.*?\\bProfileCredentialsProvider\\(.*?\\): (.*?)(?:, ContainerCredentialsProvider\\(.*)?");

  /** Called by {@link java.util.ServiceLoader}. */
  public DynamoDbProvider() {
    super("dynamodb");
  }

  @Override
  protected Supplier<DocumentDatabase> clients(Address address, Duration timeout) {
    Matcher url =
        address.requireForm(
            FORM, "dynamodb://eu-west-1/shop, optionally with ?endpoint=http://host:port");
    Region region = Region.of(url.group(1));
    URI endpoint = url.group(3) == null ? null : URI.create(url.group(3));
    Consumer<ClientOverrideConfiguration.Builder> limits =
        settings -> settings.apiCallTimeout(timeout);
    return () ->
        new DynamoDbStore(
            DynamoDbClient.builder()
                .region(region)
                .endpointOverride(endpoint)
                .overrideConfiguration(limits)
                .build(),
            () ->
                DynamoDbStreamsClient.builder()
                    .region(region)
                    .endpointOverride(endpoint)
                    .overrideConfiguration(limits)
                    .build(),
            url.group(2) + ".");
  }

  /**
   * Describes a failure. If credentials are missing, the AWS SDK's message lists all its credential
   * providers, and states only near its end why the provider for AWS profiles has failed. This
   * method extracts that reason.
   */
  @Override
  protected Hinted describe(RuntimeException failure) {
    Matcher profile = PROFILE_REASON.matcher(String.valueOf(failure.getMessage()));
    return profile.matches()
        ? new Hinted(
            "AWS has no credentials. The profile provider says: %.500s".formatted(profile.group(1)),
            "set AWS_PROFILE, and for SSO run aws sso login; or provide other credentials of the default chain")
        : super.describe(failure);
  }

  @Override
  protected Failure classify(RuntimeException failure) {
    if (failure instanceof AwsServiceException refused && refused.awsErrorDetails() != null) {
      return switch (String.valueOf(refused.awsErrorDetails().errorCode())) {
        case "AccessDeniedException" -> Failure.DENIED;
        case "UnrecognizedClientException", "InvalidSignatureException" -> Failure.LOGIN;
        case "ResourceNotFoundException" -> Failure.MISSING;
        default -> Failure.OTHER;
      };
    } else if (failure instanceof SdkClientException) {
      // Missing credentials count as a transient failure, which a relay retries, because the SDK's
      // chain of credential providers can fail briefly even if it is configured correctly.
      return String.valueOf(failure.getMessage()).contains("Unable to load credentials")
          ? Failure.NO_CREDENTIALS
          : Failure.UNAVAILABLE;
    }
    return Failure.OTHER;
  }
}
