package org.outboxconnect.scan.internal;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Finds the functions and calls in Python, JavaScript, TypeScript, Kotlin and Go source code, using
 * regular expressions instead of a parser. Each function or method is added to the {@link Program}
 * as a {@link Routine}. The reader assumes that a block ends where the indentation returns to that
 * of the block's first line. This is true of formatted code in all of these languages.
 */
final class PatternReader {

  private static final int MAX_LINE = 1000;

  private static final String STRINGS =
      "\"\"\"(?s:.*?)\"\"\"|'''(?s:.*?)'''|`[^`]*+`|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\\\n]++|\\\\.)*+'";
  private static final Pattern PYTHON_TEXT = Pattern.compile("(#.*)|" + STRINGS);
  private static final Pattern OTHER_TEXT = Pattern.compile("(//.*|/\\*(?s:.*?)\\*/)|" + STRINGS);

  private static final Pattern CLASS = Pattern.compile("\\b(?:class|object) +([A-Z]\\w*)");
  private static final Pattern FUNCTION =
      Pattern.compile(
          "\\b(?:def|fun|function\\*?) +(?:<.*?> *)?(?:\\w+\\.)?(\\w+) *[(<]|^func +(?:\\(\\w* *\\*?(?<owner>\\w+)[^)]*\\) *)?(\\w+)");
  private static final Pattern JS_FUNCTION =
      Pattern.compile(
          "^\\s*(?:(?:export|const|let|var|public|private|protected|static|async) +|(?:module\\.)?exports\\.)*"
              + "(?!(?:if|for|while|switch|catch|return|function|async)\\b)(\\w+) *"
              + "(?:[=:] *(?:async\\b|function\\b|(?:\\(.*\\).*|\\w+ *)=>)|\\((?:(?!=>|function).)*\\)[^=]*\\{\\s*$)"
              + "|^\\s*(?:(?:public|private|protected|static|async) +)+(\\w+) *\\(");
  private static final Pattern CLOSURE = Pattern.compile("=>|\\bfunc(?:tion)? *\\(");
  private static final Pattern HANDLER =
      Pattern.compile(
          "(?:async|function|func|,) *\\( *(?:_?req|request|w http|c \\*gin|c echo|c \\*fiber)");
  private static final Pattern CALL =
      Pattern.compile("(?<![\\w$])([\\w$]++)(?:<[\\w<>, ]*>)?(?:\\(| \\{)");
  private static final Pattern RECEIVER =
      Pattern.compile("(?<![\\w$])([\\w$]++)(?:\\([^()]*\\))?[?!]*\\s*\\.$");
  private static final Pattern ORM_MODEL = Pattern.compile("\\b(prisma\\w*|tx|db)\\.\\w+\\.$");
  private static final Pattern STATEMENT =
      Pattern.compile("(?:await|(?:await )?[\\w$.?!]+\\.|.*\\bit\\.)?");
  private static final Pattern FIELD_ASSIGNMENT =
      Pattern.compile("[\\w$]+\\.[\\w$.]+ *[-+]?=(?!=)");
  private static final Pattern DECLARATION =
      Pattern.compile(
          "\\b(\\w++)(?:: *| *:?= *(?:new +|await +)?| +\\*?(?=\\w+\\.))(?:\\w+\\.)?(?:New)?([A-Z]\\w*)");

  private static final Pattern IMPORT =
      Pattern.compile("(?m)^\\h*+(?:import|from|\\} from)\\b.*|\\brequire\\(.*");
  private static final Pattern WORD = Pattern.compile("[\\w-]+");
  private static final Pattern FIRST_TYPE = Pattern.compile("\\((?:\\w+: *)?([A-Z]\\w*)");

  private final String path;
  private final Language language;
  private final Program program;
  private final Deque<Block> blocks = new ArrayDeque<>();
  private final Map<String, String> types = new HashMap<>();
  private final IndentedBranches branches;
  private String annotations = "";
  private Branch branch = Branch.root();

  private record Block(int indent, String owner, @Nullable Routine routine, Scope scope) {}

  private PatternReader(String path, Language language, Program program) {
    this.path = path;
    this.language = language;
    this.program = program;
    this.branches = new IndentedBranches(language);
  }

  static void read(String path, Language language, String text, Program program) {
    new PatternReader(path, language, program).read(text);
  }

  private void read(String text) {
    IMPORT
        .matcher(text)
        .results()
        .flatMap(line -> WORD.matcher(line.group()).results())
        .forEach(word -> program.types().addImport(path, word.group()));
    Map<Integer, String> sqlTables = new HashMap<>();
    List<String> lines =
        blankText(text, sqlTables)
            .lines()
            .map(line -> line.length() > MAX_LINE ? "" : line)
            .toList();
    lines.forEach(line ->
        DECLARATION
            .matcher(line)
            .results()
            .forEach(each -> types.putIfAbsent(each.group(1), each.group(2))));
    blocks.push(new Block(-1, "", null, Scope.PLAIN));
    String previous = "";
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      if (!line.isBlank()) {
        boolean chained = line.strip().startsWith(".") || previous.endsWith(".");
        readLine(i + 1, line, chained ? previous : "");
        previous = line.strip();
      }
      Routine routine = blocks.getFirst().routine();
      String table = sqlTables.get(i + 1);
      if (routine != null && table != null) {
        routine.calls.add(Call.sql(i + 1, table, branch));
      }
    }
  }

  /**
   * Returns the source text without its comments and string literals. Line breaks are kept, so that
   * line numbers stay the same. If a string holds SQL that changes a table or calls an outbox write
   * function, the name of that table or function is added to {@code sqlTables} under the string's
   * line number.
   */
  private String blankText(String text, Map<Integer, String> sqlTables) {
    Matcher found = (language == Language.PYTHON ? PYTHON_TEXT : OTHER_TEXT).matcher(text);
    StringBuilder code = new StringBuilder();
    int line = 1;
    int end = 0;
    while (found.find()) {
      String before = text.substring(end, found.start());
      line += breaks(before);
      if (found.group(1) == null) {
        int at = line;
        Apis.writtenTable(found.group()).ifPresent(table -> sqlTables.put(at, table));
      }
      // After a multi-line string or comment is removed, the rest of its last line would have no
      // indentation, and would seem to end the enclosing block. Prevent that by indenting the rest
      // of the line deeply.
      int inside = breaks(found.group());
      code.append(before).append("\n".repeat(inside)).append(inside > 0 ? " ".repeat(200) : "");
      line += inside;
      end = found.end();
    }
    return code.append(text, end, text.length()).toString();
  }

  private static int breaks(String text) {
    return (int) text.chars().filter(c -> c == '\n').count();
  }

  private void readLine(int number, String line, String chainedTo) {
    String code = line.strip();
    int indent = line.length() - line.stripLeading().length();
    branch = branches.next(indent, code);
    while (blocks.getFirst().indent()
        >= indent + (code.startsWith(")") || code.startsWith("{") ? 1 : 0)) {
      blocks.pop();
    }
    if (code.startsWith("@")) {
      annotations += " " + code;
    }
    int body = open(line, indent);
    if (body < 0 && code.startsWith("@")) {
      return;
    }
    Block block = blocks.getFirst();
    Routine routine = block.routine();
    if (routine != null) {
      annotations = "";
      if (FIELD_ASSIGNMENT.matcher(code).lookingAt()) {
        routine.calls.add(Call.assignment(number, branch));
      }
      String rest = chainedTo + code.substring(Math.max(0, body - indent));
      Scope inner = addCalls(routine, number, rest, chainedTo.length(), block.scope());
      if (inner != block.scope()) {
        blocks.push(new Block(indent, block.owner(), routine, inner));
      }
    }
  }

  /**
   * Opens a block for the class or function that starts on a line. Returns the position in the line
   * from which the caller should search for calls, or -1 if no class or function starts on the
   * line. For a named function, that position is the end of the function's name.
   */
  private int open(String line, int indent) {
    Block outer = blocks.getFirst();
    Matcher type = CLASS.matcher(line);
    Matcher function = FUNCTION.matcher(line);
    Matcher method = JS_FUNCTION.matcher(line);
    if (type.find()) {
      blocks.push(
          new Block(
              indent, type.group(1), null, Apis.scopeOfAnnotations(annotations, Scope.PLAIN)));
      annotations = "";
      program
          .types()
          .add(
              type.group(1),
              path,
              WORD.matcher(line.substring(type.end()).replaceAll("\\w+: *\\w+", ""))
                  .results()
                  .map(MatchResult::group)
                  .toList());
      return line.stripTrailing().length();
    } else if (function.find()) {
      int name = function.group(1) != null ? 1 : 3;
      openRoutine(
          indent,
          Objects.requireNonNullElse(function.group("owner"), outer.owner()),
          function.group(name),
          line);
      return function.end(name);
    } else if (language == Language.JAVASCRIPT && method.find()) {
      int name = method.group(1) != null ? 1 : 2;
      openRoutine(indent, outer.owner(), method.group(name), line);
      return method.end(name);
    }
    // A closure counts as part of the function that contains it. However, a closure that handles
    // HTTP requests becomes a routine of its own, because one function often defines many unrelated
    // handlers.
    Matcher closure = (outer.routine() == null ? CLOSURE : HANDLER).matcher(line);
    if (closure.find() && CLOSURE.matcher(line).find()) {
      openRoutine(indent, outer.owner(), "", line);
      return closure.end();
    }
    return -1;
  }

  private void openRoutine(int indent, String owner, String name, String line) {
    Scope scope =
        Apis.scopeOf("", name, Apis.scopeOfAnnotations(annotations, blocks.getFirst().scope()));
    Routine routine = new Routine(path, language, owner, name, scope);
    if (Apis.listens(annotations, name)) {
      routine.events = List.of(firstType(line, line.indexOf(name) + name.length()));
    }
    program.add(routine);
    blocks.push(new Block(indent, owner, routine, scope));
  }

  /**
   * Returns the type that follows the opening parenthesis at the given position. In a declaration,
   * that is the type of the first parameter. In a call, it is the type of a first argument that is
   * created in place, as in {@code publish(Placed(id))}. The result is empty if the code shows no
   * specific type.
   */
  private static String firstType(String code, int parenthesis) {
    Matcher type = FIRST_TYPE.matcher(code).region(parenthesis, code.length());
    return type.lookingAt() && !Apis.isAnyType(type.group(1)) ? type.group(1) : "";
  }

  /**
   * Adds the calls of a line to the routine, and returns the {@link Scope} at the end of the line.
   * The scope says when code runs relative to a database transaction. A call such as {@code
   * transaction(...)} changes the scope of the code that follows it on the line.
   */
  private Scope addCalls(Routine routine, int line, String code, int from, Scope outer) {
    Scope scope = outer;
    for (Matcher call = CALL.matcher(code); call.find(); ) {
      if (call.start() >= from) {
        String before = code.substring(0, call.start()).stripTrailing();
        String receiver = receiverBefore(before);
        String type = ORM_MODEL.matcher(before).find() ? "model" : types.getOrDefault(receiver, "");
        routine.calls.add(
            new Call(
                line,
                receiver,
                type,
                call.group(1),
                scope,
                branch,
                STATEMENT.matcher(before).matches(),
                List.of(new Argument(firstType(code, call.end() - 1), null, "", -1))));
        scope = Apis.scopeOf(receiver, call.group(1), scope);
      }
    }
    return scope;
  }

  private static String receiverBefore(String code) {
    if (!code.endsWith(".")) {
      return "";
    }
    Matcher receiver = RECEIVER.matcher(code);
    return receiver.find() ? receiver.group(1).replaceFirst("^(this|self|super)$", "") : "(…)";
  }
}
