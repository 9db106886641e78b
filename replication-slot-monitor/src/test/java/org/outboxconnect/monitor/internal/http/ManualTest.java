package org.outboxconnect.monitor.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.internal.status.ServerBuilder.NOW;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.status.Statuses;
import org.outboxconnect.monitor.internal.config.MonitorConfig;

/** The runbooks and other documentation under {@code /docs/}. */
class ManualTest {

  private static final Pattern LOCAL_LINK = Pattern.compile("<a [^>]*href=\"([^\":]+)\"");
  private static final HttpClient CLIENT = HttpClient.newHttpClient();
  private static final MonitorServer SERVER =
      Servers.start(
          new MonitorConfig.Listen("127.0.0.1", 0),
          Statuses::eventful,
          () -> true,
          new PrometheusRegistry(),
          () -> NOW);

  @AfterAll
  static void close() {
    SERVER.close();
  }

  @ParameterizedTest
  @EnumSource
  void should_serve_the_runbook_of_every_kind_of_finding(Condition kind) throws Exception {
    HttpResponse<String> page = get("/" + kind.runbook());

    assertThat(page.statusCode()).as(kind.runbook()).isEqualTo(200);
    assertThat(page.body()).contains(kind.alertName() + "</h1>");
  }

  @Test
  void should_serve_every_linked_page_and_anchor_behind_a_proxy_prefix() throws Exception {
    String prefix = "/proxy";
    Map<String, String> pages = new HashMap<>();
    Deque<URI> links =
        new ArrayDeque<>(
            List.of(
                URI.create(prefix + "/docs/runbooks/README.md"),
                URI.create(prefix + "/docs/schema/README.md")));
    while (!links.isEmpty()) {
      URI link = links.pop();
      String path = link.getPath();
      assertThat(path).startsWith(prefix + "/");
      if (!pages.containsKey(path)) {
        HttpResponse<String> page = get(path.substring(prefix.length()));
        assertThat(page.statusCode()).as(path).isEqualTo(200);
        pages.put(path, page.body());
        LOCAL_LINK.matcher(page.body()).results().forEach(a -> links.add(link.resolve(a.group(1))));
      }
      if (link.getFragment() != null) {
        assertThat(pages.get(path).contains("id=\"%s\"".formatted(link.getFragment())))
            .as("anchor of %s", link)
            .isTrue();
      }
    }

    assertThat(pages).containsKeys("/proxy/", "/proxy/docs/operations/slot-recovery.md");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/docs/",
        "/docs/runbooks",
        "/docs/runbooks/NoSuchAlert.md",
        "/docs/docs/concepts.md",
        "/docs/../schema/README.md",
        "/docs/%2e%2e/schema/README.md",
        "/docs/runbooks/..%2fconcepts.md",
        "/docs/runbooks/..%5cconcepts.md",
        "/docs//concepts.md",
        "/docs/../../status.css",
        "/docs/../status.css%00.md"
      })
  void should_serve_nothing_but_the_bundled_pages(String path) throws Exception {
    assertThat(get(path).statusCode()).isEqualTo(404);
  }

  private static HttpResponse<String> get(String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + SERVER.port() + path);
    return CLIENT.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
  }
}
