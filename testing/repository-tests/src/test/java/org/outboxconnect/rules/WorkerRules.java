package org.outboxconnect.rules;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.regex.Pattern;

/** Keeps the plugin's assumptions about Connect's implementation in one package. */
final class WorkerRules {

  private static final String WORKER = "org.outboxconnect.connect.internal.delivery.worker";

  private static final String REASON =
      "Connect's implementation changes between releases, and only one package is checked against"
          + " each; move the code to ["
          + WORKER
          + "]";

  private static final Pattern INTERNAL_NAME =
      Pattern.compile("org\\.apache\\.kafka\\.(connect\\.(runtime|util)|[\\w.]+\\.internals)\\b");

  static final ArchRule NO_LOOK_INTO_THE_WORKER =
      noClasses()
          .that()
          .resideOutsideOfPackage(WORKER)
          .should()
          .dependOnClassesThat()
          .haveNameMatching(
              "javax\\.management\\..*"
                  + "|java\\.lang\\.(management\\..*|StackTraceElement|StackWalker.*|.*ThreadLocal)")
          .orShould()
          .callMethodWhere(
              describe(
                  "it reads a stack, or a thread's name or class loader",
                  call ->
                      matches(call, ".*\\.getStackTrace")
                          || matches(call, "Thread\\.(getName|getAll.*|.etContextClassLoader)")))
          .orShould(
              ArchCondition.from(
                  describe("name an internal class of Kafka", WorkerRules::namesInternalClass)))
          .because(REASON);

  /** The exempt classes load Debezium and the JDBC driver, which are not part of Connect. */
  static final ArchRule NO_REFLECTION =
      noClasses()
          .that()
          .resideOutsideOfPackages(WORKER, "org.outboxconnect.connect.internal.cdc.reader..")
          .and()
          .doNotHaveFullyQualifiedName("org.outboxconnect.connect.internal.JdbcDriver")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("java\\.lang\\.(reflect\\..*|invoke\\.MethodHandle.*)")
          .orShould()
          .callMethodWhere(
              describe(
                  "it loads a class by its name",
                  call -> matches(call, "Class\\.forName|.*ClassLoader\\.loadClass")))
          .because(REASON);

  private WorkerRules() {}

  private static boolean matches(JavaMethodCall call, String classAndMethod) {
    return (call.getTargetOwner().getSimpleName() + "." + call.getName()).matches(classAndMethod);
  }

  /** Searches the class file, because ArchUnit does not import string constants. */
  private static boolean namesInternalClass(JavaClass type) {
    try (InputStream file = type.getSource().orElseThrow().getUri().toURL().openStream()) {
      return INTERNAL_NAME.matcher(new String(file.readAllBytes(), ISO_8859_1)).find();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read [%s]".formatted(type.getName()), e);
    }
  }
}
