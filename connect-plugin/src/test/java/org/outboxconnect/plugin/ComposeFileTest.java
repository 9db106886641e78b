package org.outboxconnect.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Static checks of compose.yaml. testing/verify-compose.sh runs it. */
class ComposeFileTest {

  private static final String COMPOSE = "deploy/compose.yaml";

  @Test
  void should_publish_on_the_loopback_address_only_when_ports_are_read() throws IOException {
    List<JsonNode> ports = ShippedFiles.yaml(COMPOSE).path("services").findValues("ports");

    assertThat(ports)
        .isNotEmpty()
        .allSatisfy(list ->
            assertThat(list)
                .allSatisfy(port -> assertThat(port.textValue()).startsWith("127.0.0.1:")));
  }

  @Test
  void should_mount_only_files_that_exist() throws IOException {
    List<JsonNode> volumes = ShippedFiles.yaml(COMPOSE).path("services").findValues("volumes");

    assertThat(volumes.stream().flatMap(JsonNode::valueStream).map(JsonNode::textValue))
        .filteredOn(volume -> volume.startsWith("."))
        .isNotEmpty()
        .allSatisfy(
            volume -> assertThat(ShippedFiles.path("deploy/" + volume.split(":", -1)[0])).exists());
  }

  @Test
  void should_default_to_the_base_images_of_the_dockerfile() throws IOException {
    JsonNode arguments = ShippedFiles.yaml(COMPOSE).at("/x-build/args");

    assertThat(ShippedFiles.texts(arguments).values())
        .isNotEmpty()
        .map(value -> value.replaceFirst("\\$\\{(\\w+):-(.*)}", "ARG $1=$2"))
        .isSubsetOf(Files.readAllLines(ShippedFiles.path("deploy/Dockerfile")));
  }
}
