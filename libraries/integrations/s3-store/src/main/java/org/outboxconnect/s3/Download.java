package org.outboxconnect.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** Streams the content of an S3 object, and fails if the download ends early. */
final class Download extends InputStream {

  private final ResponseInputStream<GetObjectResponse> response;
  private long received;
  private boolean complete;

  Download(ResponseInputStream<GetObjectResponse> response) {
    this.response = response;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = response.read(buffer, offset, length);
    if (count >= 0) {
      received += count;
      return count;
    }
    // Check the length, because not every HTTP client reports a lost connection. Without this
    // check, the caller would mistake a truncated download for an object whose content has been
    // altered.
    Long expected = response.response().contentLength();
    if (expected != null && received < expected) {
      throw new EOFException(
          "The download ended after %d of %d bytes".formatted(received, expected));
    }
    complete = true;
    return count;
  }

  /**
   * Closes the stream, or aborts it if it was not read to the end. Closing the SDK's stream early
   * would first download the rest, however large.
   */
  @Override
  public void close() throws IOException {
    if (complete) {
      response.close();
    } else {
      response.abort();
    }
  }
}
