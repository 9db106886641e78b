package org.outboxconnect.firestore.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CallsTest {

  /** The emulator does not limit the size of a commit. */
  @Test
  void should_halve_commits_that_are_too_large_and_keep_their_order() {
    List<Integer> all = IntStream.range(0, 700).boxed().toList();
    List<Integer> committed = new ArrayList<>();
    Calls.inParts(
        all,
        part -> {
          if (part.size() > 9) {
            throw new IllegalStateException(Status.INVALID_ARGUMENT.asException());
          }
          committed.addAll(part);
        });
    assertThat(committed).isEqualTo(all);
  }
}
