package org.outboxconnect.scan.internal;

import java.util.Collection;
import java.util.List;
import java.util.function.Function;

/**
 * Measures how close two source files are in the directory tree. Several services in one repository
 * often declare types, functions or constants with the same name. The scanner then assumes that a
 * name refers to the declaration that is closest to the file which uses the name.
 */
final class Paths {

  private Paths() {}

  /**
   * Returns the candidates whose paths have the most leading directories in common with the path
   * {@code file}.
   */
  static <T> List<T> closest(Collection<T> candidates, Function<T, String> pathOf, String file) {
    int best =
        candidates.stream().mapToInt(each -> sharedDepth(file, pathOf.apply(each))).max().orElse(0);
    return candidates.stream()
        .filter(each -> sharedDepth(file, pathOf.apply(each)) == best)
        .toList();
  }

  /**
   * Whether both files are below the same {@code src} directory, or neither is below a {@code src}
   * directory.
   */
  static boolean isSameModule(String one, String other) {
    return module(one).equals(module(other));
  }

  static String directory(String path) {
    return path.substring(0, path.lastIndexOf('/') + 1);
  }

  private static String module(String path) {
    return path.substring(0, Math.max(0, ("/" + path).indexOf("/src/")));
  }

  private static int sharedDepth(String one, String other) {
    int depth = one.equals(other) ? 1 : 0;
    for (int i = 0;
        i < Math.min(one.length(), other.length()) && one.charAt(i) == other.charAt(i);
        i++) {
      depth += one.charAt(i) == '/' ? 1 : 0;
    }
    return depth;
  }
}
