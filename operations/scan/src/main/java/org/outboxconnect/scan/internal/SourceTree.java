package org.outboxconnect.scan.internal;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The source and configuration files below a directory, without tests and third-party code. */
public final class SourceTree extends SimpleFileVisitor<Path> {

  private static final int MAX_FILES = 200_000;
  private static final long MAX_BYTES = 1 << 20;

  private static final Pattern ALWAYS_SKIPPED =
      Pattern.compile("\\.(?!github$).*|node_modules|site-packages|__(pycache|tests?|mocks)__");
  private static final Pattern SKIPPED =
      Pattern.compile(
          "target|build|dist|out|vendor|venv|generated.*|mocks?|e2e|tests?|testdata|[a-z]+Test|testFixtures");
  private static final Pattern TEST_FILE =
      Pattern.compile(
          "test_.*\\.py|conftest\\.py|.*_test\\.(py|go)|.*\\.(test|spec|e2e-spec|min|d)\\.[cm]?[jt]sx?|.*-lock\\.json");
  private static final Pattern CONFIGURATION =
      Pattern.compile(
          "(?i).*\\.(json|ya?ml|properties|sql|sh|xml|gradle|kts|tf|cron)|crontab|Dockerfile");

  private final Path root;

  /** The files to scan, by their path relative to the root, with forward slashes. */
  final Map<String, Path> files = new TreeMap<>();

  /** Paths that could not be scanned, with the reason. */
  final Map<String, String> skipped = new TreeMap<>();

  /**
   * Walks the directory, and collects the files to scan.
   *
   * @throws ScanException if the path is not a directory, or holds too many files
   */
  public SourceTree(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new ScanException(
          "[%s] is not a directory".formatted(directory), "give the root of a source tree");
    }
    this.root = directory.toRealPath();
    Files.walkFileTree(root, this);
  }

  /** The number of files that a scan reads. */
  public int size() {
    return files.size();
  }

  @Override
  public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
    String name = String.valueOf(directory.getFileName());
    // A directory with a name such as "build" or "test" is normally skipped. Below src/main,
    // however, such a directory is a package of the application, so it is scanned.
    boolean isPackage = directory.toString().replace('\\', '/').contains("/src/main/");
    boolean skip =
        ALWAYS_SKIPPED.matcher(name).matches() || (!isPackage && SKIPPED.matcher(name).matches());
    return skip && !directory.equals(root)
        ? FileVisitResult.SKIP_SUBTREE
        : FileVisitResult.CONTINUE;
  }

  @Override
  public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
    String name = file.getFileName().toString();
    boolean isSource = Language.of(name).isPresent();
    if (!attributes.isRegularFile() || TEST_FILE.matcher(name).matches()) {
      return FileVisitResult.CONTINUE;
    }
    if (attributes.size() <= MAX_BYTES && (isSource || CONFIGURATION.matcher(name).matches())) {
      files.put(relative(file), file);
    } else if (isSource) {
      skipped.put(relative(file), "it is larger than 1 MiB");
    }
    if (files.size() > MAX_FILES) {
      throw new ScanException(
          "The directory has more than 200,000 source files", "scan one service at a time");
    }
    return FileVisitResult.CONTINUE;
  }

  @Override
  public FileVisitResult visitFileFailed(Path file, IOException failure) {
    skipped.put(relative(file), "it is not readable");
    return FileVisitResult.CONTINUE;
  }

  private String relative(Path file) {
    return root.relativize(file).toString().replace(file.getFileSystem().getSeparator(), "/");
  }
}
