package org.outboxconnect.operations.config;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/**
 * Checks whether the properties of a Kafka Connect worker allow that worker to run the connector.
 */
final class WorkerRules {

  private static final String PROVIDERS = "config.providers";
  private static final String POLICY = "connector.client.config.override.policy";
  private static final String OVERRIDE = "producer.override.";

  private WorkerRules() {}

  static void check(Setup setup) {
    setup.config.values().stream()
        .flatMap(References::in)
        .distinct()
        .forEach(reference -> provider(setup, reference));
    overrides(setup);
    if (setup.is("exactly.once.support", "required")
        && !setup.model.isOneTable() // It refuses exactly-once on any worker.
        && !setup.ofWorker("exactly.once.source.support").equalsIgnoreCase("enabled")) {
      setup.error(
          "exactly-once-off",
          "exactly.once.source.support",
          "the worker rejects a connector that requires exactly-once",
          "set it to preparing on all workers, then to enabled");
    }
    // With OutboxInterceptor, the task creates its topics itself.
    if (setup.has("topic.creation.default.partitions")
        && !setup.model.hasOutboxInterceptor()
        && setup.ofWorker("topic.creation.enable").equalsIgnoreCase("false")) {
      setup.warn(
          "topic-creation-off",
          "topic.creation.enable",
          "the connector's topic.creation keys are ignored",
          "create the topics before the first event");
    }
  }

  private static void provider(Setup setup, References.Reference reference) {
    String name = reference.provider();
    String paths = PROVIDERS + "." + name + ".param.allowed.paths";
    String pattern = PROVIDERS + "." + name + ".param.allowlist.pattern";
    if (!ConnectorModel.split(setup.ofWorker(PROVIDERS)).contains(name)) {
      setup.error(
          "provider-missing",
          PROVIDERS,
          "the connector's references to provider [%s] stay unresolved".formatted(name),
          "add the provider to the worker, or use literal values");
    } else if (!allowsPath(setup.ofWorker(paths), reference.path())) {
      setup.error(
          "provider-refuses",
          paths,
          "the connector refers to a file elsewhere",
          "move the file, or add its folder");
    } else if (!allowsVariable(setup.ofWorker(pattern), reference.key())) {
      setup.error(
          "provider-refuses",
          pattern,
          "the connector refers to a variable that does not match",
          "rename the variable, or extend the pattern");
    }
  }

  private static boolean allowsPath(String folders, String path) {
    return folders.isEmpty()
        || ConnectorModel.split(folders).stream()
            .anyMatch(folder -> (path + "/").startsWith(folder.replaceFirst("/*$", "/")));
  }

  private static boolean allowsVariable(String pattern, String variable) {
    try {
      return pattern.isEmpty() || variable.matches(pattern);
    } catch (PatternSyntaxException e) {
      return false;
    }
  }

  private static void overrides(Setup setup) {
    List<String> allowlist =
        ConnectorModel.split(setup.ofWorker("connector.client.config.override.allowlist"));
    Predicate<String> allowed =
        switch (setup
            .ofWorker(POLICY)
            .replaceAll(".*\\.|ConnectorClientConfigOverridePolicy", "")) {
          case "None" -> name -> false;
          case "Principal" ->
              name -> name.matches("sasl\\.(jaas\\.config|mechanism)|security\\.protocol");
          case "Allowlist" -> allowlist::contains;
          default -> name -> true;
        };
    List<String> rejected =
        setup.config.keySet().stream()
            .filter(
                key -> key.startsWith(OVERRIDE) && !allowed.test(key.substring(OVERRIDE.length())))
            .toList();
    if (!rejected.isEmpty()) {
      setup.error(
          "override-refused",
          POLICY,
          "the worker rejects " + rejected,
          setup.isOneTable()
              ? "allow these settings on the worker, or move them into its producer.* properties"
              : "use a no-overrides preset, or allow these settings on the worker");
    }
  }
}
