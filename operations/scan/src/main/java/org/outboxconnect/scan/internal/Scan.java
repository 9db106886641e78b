package org.outboxconnect.scan.internal;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.scan.internal.Publish.Place;

/**
 * The results of scanning one source tree for dual writes.
 *
 * @param files the number of source files that were analyzed
 * @param skipped the files that were not analyzed, each with the reason
 */
public record Scan(
    int files,
    List<DualWrite> dualWrites,
    List<DualWrite> suppressed,
    Map<String, String> skipped,
    Analysis analysis,
    Evidence evidence) {

  /**
   * The text that a user puts in a comment of the scanned source to suppress the report of a dual
   * write.
   */
  public static final String SUPPRESSION = "outboxctl:ignore";

  /** Supplies the text of a file, with line feeds as line ends. */
  public interface Reader {
    /** Returns the text of the file. */
    String read(Path file) throws IOException;
  }

  /** Scans the tree, and runs {@code afterFile} once for each of its files. */
  public static Scan of(SourceTree tree, Reader reader, Runnable afterFile) throws IOException {
    Program program = new Program();
    Evidence evidence = new Evidence();
    JavaReader java = new JavaReader();
    int files = 0;
    for (Map.Entry<String, Path> file : tree.files.entrySet()) {
      try {
        String text = reader.read(file.getValue());
        evidence.read(file.getKey(), text);
        program.settings().read(file.getKey(), text);
        Language language = Language.of(file.getKey()).orElse(null);
        if (language == Language.JAVA && !java.read(file.getKey(), text, program)) {
          tree.skipped.put(file.getKey(), "it has a syntax error");
        } else if (language != null) {
          files++;
          if (language != Language.JAVA) {
            PatternReader.read(file.getKey(), language, text, program);
          }
        }
      } catch (CharacterCodingException malformed) {
        tree.skipped.put(file.getKey(), "it is not UTF-8, or UTF-16 with a byte order mark");
      } catch (IOException | StackOverflowError unreadable) {
        tree.skipped.put(file.getKey(), "it is not readable, or is nested too deeply");
      }
      afterFile.run();
    }

    Analysis analysis = new Analysis(program);
    List<DualWrite> open = new ArrayList<>();
    List<DualWrite> suppressed = new ArrayList<>();
    for (Map.Entry<DualWrite, List<Place>> result : analysis.findings().dualWrites().entrySet()) {
      boolean isSuppressed = false;
      for (Place place : result.getValue()) {
        String text = reader.read(requireNonNull(tree.files.get(place.routine().path)));
        isSuppressed |= isSuppressed(place.call().line(), text);
      }
      (isSuppressed ? suppressed : open).add(result.getKey());
    }
    return new Scan(files, open, suppressed, tree.skipped, analysis, evidence);
  }

  /**
   * Whether a comment in the scanned file suppresses the dual write on the given line. A comment
   * with {@link #SUPPRESSION} counts if it is on that line, or on a line of its own directly above.
   * The text {@code outboxctl:ignore-file} anywhere in the file applies to all lines.
   */
  private static boolean isSuppressed(int line, String text) {
    List<String> lines = text.lines().toList();
    String above = line > 1 ? lines.get(line - 2).strip() : "";
    return text.contains(SUPPRESSION + "-file")
        || lines.get(line - 1).contains(SUPPRESSION)
        || (above.matches("(//|#|/?\\*).*") && above.contains(SUPPRESSION));
  }
}
