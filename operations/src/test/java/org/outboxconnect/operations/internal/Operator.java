package org.outboxconnect.operations.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.util.PSQLException;

/** Pastes printed commands into a terminal that knows the database's password and nothing else. */
public record Operator(Installation shop) {

  private static final Pattern COMMAND = Pattern.compile("`([^`]+)`");
  private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");

  /** The commands in a message. */
  public static List<String> commands(String text) {
    return COMMAND.matcher(text).results().map(match -> match.group(1)).toList();
  }

  /** The options for the test's database, with a password that no output may repeat. */
  public String url() {
    return "--url " + shop.url(shop.postgres().user(), shop.postgres().password());
  }

  /** Runs outboxctl, curl, kafka-configs.sh or SQL, and confirms every plan. */
  public Ctl.Result paste(String command) throws Exception {
    List<String> words =
        WORD.matcher(command)
            .results()
            .map(word -> word.group(word.group(1) == null ? 2 : 1))
            .toList();
    if (words.get(0).equals("outboxctl")) {
      return Ctl.PLAIN
          .with("PGPASSWORD", shop.postgres().password())
          .answering("y\ny\ny")
          .run(words.stream().skip(1).toArray(String[]::new));
    } else if (words.get(0).equals("kafka-configs.sh")) {
      alterTopic(words);
    } else if (words.get(0).equals("curl")) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(words.get(3)))
              .method(words.get(2), HttpRequest.BodyPublishers.noBody())
              .build();
      assertThat(
              HttpClient.newHttpClient()
                  .send(request, HttpResponse.BodyHandlers.ofString())
                  .statusCode())
          .isBetween(200, 204);
    } else {
      try {
        shop.run(command);
      } catch (PSQLException refusal) {
        assertThat(refusal.getServerErrorMessage().getHint())
            .as("hint of %s", refusal)
            .isNotBlank();
        return new Ctl.Result(1, "", refusal.getMessage());
      }
    }
    return new Ctl.Result(0, "", "");
  }

  /** The request that the script sends, without the cost of a JVM. */
  private static void alterTopic(List<String> words) throws Exception {
    UnaryOperator<String> option = name -> words.get(words.indexOf(name) + 1);
    String[] setting = option.apply("--add-config").split("=", 2);
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, option.apply("--topic"));
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry(setting[0], setting[1]), AlterConfigOp.OpType.SET);
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", option.apply("--bootstrap-server")))) {
      admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
    }
  }

  /** Runs doctor against the servers that matter, and returns the first finding of a rule. */
  public Optional<JsonNode> finding(String rule) throws Exception {
    boolean needsConnect = rule.equals("no-connector") || !shop.rest().get("/connectors").isEmpty();
    boolean needsKafka = needsConnect || rule.endsWith("-events");
    String servers =
        (needsKafka ? " --bootstrap-server " + Installation.broker().bootstrapServers() : "")
            + (needsConnect ? " --connect " + Installation.connect().worker(0).restUrl() : "");
    return paste("outboxctl doctor -o json " + url() + servers)
        .json()
        .get("findings")
        .valueStream()
        .filter(found -> found.get("rule").asText().matches(rule))
        .findFirst();
  }

  /** Pastes the last command of a finding's fix, and waits until the finding is gone. */
  public void follow(String rule) throws Exception {
    List<String> commands = commands(finding(rule).orElseThrow().get("fix").asText());
    paste(commands.getLast()).exits(0);
    Wait.require("the end of " + rule, Installation.DEADLINE, () -> finding(rule).isEmpty());
  }
}
