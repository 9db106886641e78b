package org.outboxconnect.operations.config;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/** Decides which keys hold secrets, and how a value may be shown in a message. */
final class Secrets {

  private static final Pattern WORDS =
      Pattern.compile(
          "password|passphrase|secret|token|credential|jaas|api.?key|private.?key|keystore\\.key"
              + "|auth\\.user\\.info|connection.?string|http\\.authorization");

  /**
   * Matches keys that do not hold a secret although their names contain a word such as "token".
   * Such a key only says where the secret is or how it is used, for example the URL from which a
   * token is fetched.
   */
  private static final Pattern PLACE =
      Pattern.compile(".*\\.(url|path|file|location|class|ms|seconds|name|id|type|aud|scope)");

  private static final Pattern JAAS_PASSWORD =
      Pattern.compile("(?i)(?:password|secret)\\s*=\\s*(?:\"([^\"]*)\"|([^\\s;]*))");

  private static final int LONGEST_SHOWN = 80;

  private Secrets() {}

  /**
   * Whether the key's name suggests that its value is a secret, such as a password. Such a value
   * has to come from a Kafka Connect config provider.
   */
  static boolean isSecret(String key) {
    String name = key.toLowerCase(Locale.ROOT);
    return WORDS.matcher(name).find() && !PLACE.matcher(name).matches();
  }

  /**
   * Whether the value contains the secret itself instead of a reference to it. A reference is a
   * placeholder that a Kafka Connect config provider resolves. In a JAAS configuration, only the
   * password and secret options are examined, because the configuration may combine a literal user
   * name with a reference to the password.
   */
  static boolean isPlain(String key, String value) {
    if (value.isBlank()) {
      return false;
    }
    return key.toLowerCase(Locale.ROOT).endsWith("jaas.config")
        ? plainInJaas(value)
        : !ConnectorModel.isReference(value);
  }

  private static boolean plainInJaas(String value) {
    Matcher matcher = JAAS_PASSWORD.matcher(value);
    while (matcher.find()) {
      String secret = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
      if (!ConnectorModel.isReference(secret)) {
        return true;
      }
    }
    return false;
  }

  /** Formats a value in brackets for a message, or hides it if it could contain a secret. */
  static String shown(String key, String value) {
    boolean hidden =
        isSecret(key)
            || (WORDS.matcher(value.toLowerCase(Locale.ROOT)).find()
                && !key.endsWith("allowed.paths"))
            || value.matches("(?s).*://.*@.*");
    if (hidden) {
      return "[hidden]";
    }
    return value.length() <= LONGEST_SHOWN
        ? "[" + value + "]"
        : "[" + value.substring(0, LONGEST_SHOWN) + "…]";
  }
}
