package org.outboxconnect.it.comparison;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.transforms.Transformation;

/**
 * A user's SMT that calls a service for the events of the affected topic. The service is down while
 * a file exists, and it never answers for a poisoned event. With {@code logs.in=true}, it also
 * needs the service to start. Each failure leaves a file as proof.
 */
public final class UserSmt<R extends ConnectRecord<R>> implements Transformation<R> {

  static final String OUTAGE = "outage";
  static final String THROWN = "thrown";
  static final String LOGIN_FAILED = "login-failed";
  static final String POISON = "poison";

  private Path folder;

  @Override
  public void configure(Map<String, ?> settings) {
    folder = Path.of(String.valueOf(settings.get("folder")));
    if ("true".equals(settings.get("logs.in"))) {
      requireService(LOGIN_FAILED);
    }
  }

  @Override
  public R apply(R record) {
    if (!record.topic().contains(Service.AFFECTED)) {
      return record;
    }
    requireService(THROWN);
    if (String.valueOf(record.value()).contains(POISON)) {
      throw noted(THROWN, new RetriableException("The service has not answered"));
    }
    return record;
  }

  private void requireService(String proof) {
    if (Files.exists(folder.resolve(OUTAGE))) {
      throw noted(proof, new UncheckedIOException(new ConnectException("The service is down")));
    }
  }

  private RuntimeException noted(String proof, RuntimeException failure) {
    try {
      Files.writeString(folder.resolve(proof), failure.toString());
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    return failure;
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void close() {}

  /** Makes a folder a plugin path with this SMT, and returns it. */
  static Path pluginFolder(Path target) throws IOException {
    String entry = UserSmt.class.getName().replace('.', '/') + ".class";
    try (InputStream in = UserSmt.class.getResourceAsStream("/" + entry);
        var out = new JarOutputStream(Files.newOutputStream(target.resolve("smt.jar")))) {
      out.putNextEntry(new JarEntry(entry));
      in.transferTo(out);
      out.putNextEntry(new JarEntry("META-INF/services/" + Transformation.class.getName()));
      out.write(UserSmt.class.getName().getBytes(UTF_8));
    }
    return target;
  }
}
