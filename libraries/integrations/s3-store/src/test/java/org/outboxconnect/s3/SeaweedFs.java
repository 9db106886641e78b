package org.outboxconnect.s3;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** An S3-compatible server on the loopback interface, and a client behind a proxy. */
final class SeaweedFs implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final String IDENTITIES =
      """
      {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
        "credentials": [{"accessKey": "test", "secretKey": "test-secret"}]}]}\
      """;

  private final ChildProcess process;
  private final TcpProxy network;
  private final S3Client client;

  SeaweedFs(WorkFolder work) throws IOException {
    Path folder = work.folder("seaweedfs");
    Files.writeString(folder.resolve("s3.json"), IDENTITIES);
    int port = FreePorts.next();
    process =
        ChildProcess.start(
            "seaweedfs", command(folder, port), Map.of(), folder, work.log("seaweedfs"));
    network = TcpProxy.to(HOST, port);
    client = client(network.port());
  }

  private static List<String> command(Path folder, int s3Port) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "weed",
                "-logtostderr",
                "server",
                "-dir=" + folder,
                "-ip=" + HOST,
                "-ip.bind=" + HOST,
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=32",
                "-volume.minFreeSpace=0",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0",
                "-s3.port=" + s3Port,
                "-s3.port.grpc=" + FreePorts.next()));
    for (String part : List.of("master", "volume", "filer")) {
      command.add("-%s.port=%d".formatted(part, FreePorts.next()));
      command.add("-%s.port.grpc=%d".formatted(part, FreePorts.next()));
    }
    return command;
  }

  /** Everything is explicit, because the SDK's defaults ask a cloud's metadata service. */
  private static S3Client client(int port) {
    return S3Client.builder()
        .endpointOverride(URI.create("http://%s:%d".formatted(HOST, port)))
        .forcePathStyle(true)
        .region(Region.US_EAST_1)
        .defaultsMode(DefaultsMode.STANDARD)
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test-secret")))
        .overrideConfiguration(settings ->
            settings
                .defaultProfileFile(ProfileFile.aggregator().build())
                .retryStrategy(AwsRetryStrategy.doNotRetry()))
        .build();
  }

  /** Waits until the server has created the bucket and can store an object in it. */
  void createBucket(String bucket) {
    await(() -> client.createBucket(request -> request.bucket(bucket)));
    await(() ->
        client.putObject(
            request -> request.bucket(bucket).key("ready"),
            RequestBody.fromBytes(new byte[1 << 16])));
  }

  private void await(Runnable request) {
    Wait.require(
        "SeaweedFS",
        Duration.ofSeconds(90),
        () -> {
          if (!process.isAlive()) {
            throw new AssertionError("SeaweedFS has exited:\n" + process.logTail(20));
          }
          try {
            request.run();
            return true;
          } catch (SdkException starting) {
            return false;
          }
        });
  }

  S3Client client() {
    return client;
  }

  /** The connection between the client and the server. */
  TcpProxy network() {
    return network;
  }

  @Override
  public void close() {
    client.close();
    network.close();
    process.kill();
  }
}
