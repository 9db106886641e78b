package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** What users set in scripts, Spring properties and Helm values must keep its meaning. */
@Tag("ci")
class ReleasedOptionsIT {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String STARTER = "outbox-spring-boot-starter";
  private static final String CHART = "deploy/helm/outbox-connect/";
  private static final Pattern COMMAND = Pattern.compile("function _picocli_(\\w+)\\(\\) \\{");
  private static final Pattern WORDS =
      Pattern.compile(" +local (commands|flag_opts|arg_opts|\\w+_args)=([^#]*)(?:# (\\S+).*)?");

  private final Release release = Release.LATEST;

  @BeforeEach
  void assumeBuilt() throws IOException {
    release.assumeBuilt();
  }

  @Test
  void should_keep_the_commands_and_options_of_outboxctl() throws Exception {
    Set<String> released = outboxctlOptions(release.outboxctlJar());

    assertThat(released)
        .contains(
            "outboxctl_parked commands retry",
            "outboxctl_install flag_opts --print-sql",
            "outboxctl_install arg_opts --relay",
            "outboxctl_install --relay polling");
    assertKept(released, outboxctlOptions(Current.outboxctlJar()));
  }

  @Test
  void should_keep_the_types_and_defaults_of_starter_properties() throws IOException {
    Set<String> released = starterProperties(release.jar(STARTER));

    assertThat(released).contains("outbox.housekeeping.retention defaults to \"7d\"");
    assertKept(released, starterProperties(Current.jar(STARTER)));
  }

  @Test
  void should_keep_the_defaults_of_chart_values() throws IOException {
    Set<String> released = chartDefaults(release.path(CHART + "values.yaml"));

    assertThat(released).contains(".database.port = 5432");
    assertKept(released, chartDefaults(Current.path(CHART + "values.yaml")));
  }

  @Test
  void should_accept_all_chart_values_that_the_release_accepts() throws IOException {
    ValuesSchema released = ValuesSchema.read(release.path(CHART + "values.schema.json"));
    ValuesSchema current = ValuesSchema.read(Current.path(CHART + "values.schema.json"));

    assertThat(current.restrictionsBeyond(released))
        .as("values.schema.json rejects released values [Hint: only relax it]")
        .isEmpty();
  }

  private static void assertKept(Set<String> released, Set<String> current) {
    assertThat(released)
        .as("removed or changed since the release [Hint: keep the old form beside the new one]")
        .filteredOn(each -> !current.contains(each))
        .isEmpty();
  }

  /** The completion script lists each command's subcommands, options and enumerated values. */
  private static Set<String> outboxctlOptions(Path jar) throws Exception {
    Set<String> options = new TreeSet<>();
    String command = "";
    for (String line : new Outboxctl(jar, Map.of()).run("completion").out().lines().toList()) {
      Matcher start = COMMAND.matcher(line);
      Matcher words = WORDS.matcher(line);
      if (start.matches()) {
        command = start.group(1);
      } else if (words.matches()) {
        boolean isValues = words.group(3) != null; // which are case-insensitive
        String prefix = command + " " + words.group(isValues ? 3 : 1) + " ";
        Pattern.compile("[\\w-]+")
            .matcher(isValues ? words.group(2).toLowerCase(Locale.ROOT) : words.group(2))
            .results()
            .forEach(word -> options.add(prefix + word.group()));
      }
    }
    return options;
  }

  private static Set<String> starterProperties(Path jar) throws IOException {
    Set<String> properties = new TreeSet<>();
    try (FileSystem content = FileSystems.newFileSystem(jar)) {
      Path metadata = content.getPath("META-INF/spring-configuration-metadata.json");
      for (JsonNode property : JSON.readTree(Files.readString(metadata)).required("properties")) {
        String name = property.required("name").asText();
        properties.add(name + " is a " + property.path("type").asText());
        properties.add(name + " defaults to " + property.get("defaultValue"));
      }
    }
    return properties;
  }

  private static Set<String> chartDefaults(Path file) throws IOException {
    Object values = new Load(LoadSettings.builder().build()).loadFromString(Files.readString(file));
    Set<String> defaults = new TreeSet<>();
    flatten("", JSON.valueToTree(values), defaults);
    return defaults;
  }

  private static void flatten(String path, JsonNode value, Set<String> into) {
    if (value.properties().isEmpty()) {
      into.add(path + " = " + value);
    }
    value
        .properties()
        .forEach(field -> flatten(path + "." + field.getKey(), field.getValue(), into));
  }
}
