package org.outboxconnect.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

class DownloadTest {

  private boolean aborted;

  @Test
  void should_fail_when_the_stream_ends_before_the_object() throws IOException {
    try (Download download = download(3)) {
      assertThatThrownBy(download::readAllBytes).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void should_abort_the_connection_only_when_it_is_closed_early() throws IOException {
    try (Download download = download(2)) {
      assertThat(download.readAllBytes()).containsExactly(-1, 7);
    }
    assertThat(aborted).isFalse();

    try (Download download = download(2)) {
      assertThat(download.read()).isEqualTo(255);
    }
    assertThat(aborted).isTrue();
  }

  private Download download(long contentLength) {
    return new Download(
        new ResponseInputStream<>(
            GetObjectResponse.builder().contentLength(contentLength).build(),
            AbortableInputStream.create(
                new ByteArrayInputStream(new byte[] {-1, 7}), () -> aborted = true)));
  }
}
