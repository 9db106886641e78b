package org.outboxconnect.scan.internal;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Pattern;
import org.outboxconnect.scan.internal.Branch.Kind;

/**
 * Derives the control flow of a scanned source file from keywords and indentation, line by line.
 * The scanner uses this class for the languages that it does not parse. Each line is assigned to a
 * {@link Branch}. A branch is a part of the control flow, such as the body of a loop or of an
 * {@code else}.
 */
final class IndentedBranches {

  private static final Pattern IF = Pattern.compile("(?:(?:va[lr] \\w+ =|return) )?if\\b.*");
  private static final Pattern ELSE = Pattern.compile("(?:\\} *)?(?:else|elif)\\b.*");
  private static final Pattern CATCH = Pattern.compile("(?:\\} *)?(?:except|catch)\\b.*");
  private static final Pattern CASE = Pattern.compile("case .*|default *:.*");
  private static final Pattern WHEN = Pattern.compile(".*\\bwhen\\b.*\\{");
  private static final Pattern ENDS_CASE = Pattern.compile("(?:break|return|throw|case)\\b.*|\\}");
  private static final Pattern FUNCTION =
      Pattern.compile(".*(?:\\b(?:def|func?|function)\\b|=>).*");

  private final Language language;
  private final Deque<Block> blocks = new ArrayDeque<>();
  private String previous = "";

  /**
   * The number of parentheses that are still open in the condition of the current {@code if} or
   * {@code else}. While the number is positive, the condition continues on the next line.
   */
  private long openInHeader;

  /**
   * A block of the scanned file that has begun and has not yet ended. A block consists of one line
   * and the more deeply indented lines that follow it.
   *
   * @param header the branch in which the calls on the block's first line run, such as the calls in
   *     the condition of an {@code if}
   * @param choice the branch that groups this block with its alternatives. For example, an {@code
   *     if} block and its {@code else} block have the same {@code choice}
   */
  private record Block(int indent, String code, Branch header, Branch body, Branch choice) {}

  IndentedBranches(Language language) {
    this.language = language;
    Branch root = Branch.root();
    blocks.push(new Block(-1, "", root, root, root));
  }

  /**
   * Takes the next line of the file, and returns the branch in which the calls on that line run.
   */
  Branch next(int indent, String code) {
    if (code.equals("{") || (openInHeader > 0 && indent >= blocks.getFirst().indent())) {
      openInHeader += unclosed(code);
      return blocks.getFirst().header();
    }
    Block sibling = blocks.getFirst();
    while (blocks.getFirst().indent() >= indent) {
      sibling = blocks.pop();
    }
    Block block = open(indent, code, sibling);
    blocks.push(block);
    openInHeader = IF.matcher(code).matches() || ELSE.matcher(code).matches() ? unclosed(code) : 0;
    previous = code;
    if (code.matches("return\\b(?!@| if\\b| when\\b).*")) {
      block.header().jumpsOutOf(Kind.FUNCTION);
    } else if (code.matches("(?:raise|throw)\\b.*")) {
      block.header().jumpsOutOf(Kind.TRY);
    } else if (code.matches("continue;?")) {
      block.header().jumpsOutOf(Kind.LOOP);
    }
    return block.header();
  }

  private Block open(int indent, String code, Block sibling) {
    Branch outer = blocks.getFirst().body();
    boolean isCase = CASE.matcher(code).matches() || isWhenEntry(code);
    Branch choice =
        sibling.indent() == indent && continuesChoice(code, sibling.code())
            ? sibling.choice()
            : outer.child(Kind.CHOICE);
    Branch body = outer;
    if (CATCH.matcher(code).matches()) {
      body = choice.handler();
    } else if (isCase || IF.matcher(code).matches() || ELSE.matcher(code).matches()) {
      body = choice.child(Kind.ARM);
    } else if (code.matches("(?:async )?(?:for|while|do)\\b.*")) {
      body = outer.child(Kind.LOOP);
    } else if (code.matches("try\\b.*")) {
      body = choice.child(Kind.ARM).child(Kind.TRY);
    } else if (code.matches("(?:\\} *)?finally\\b.*|defer .*")) {
      body = outer.child(Kind.FINALLY);
    } else if (FUNCTION.matcher(code).matches()) {
      body = outer.child(Kind.FUNCTION);
    }
    return new Block(
        indent, code, isCase || code.startsWith("defer ") ? body : outer, body, choice);
  }

  private boolean continuesChoice(String code, String sibling) {
    if (CASE.matcher(code).matches()) {
      boolean fallsThrough =
          language == Language.JAVASCRIPT
              ? !ENDS_CASE.matcher(previous).matches()
              : previous.equals("fallthrough");
      return !fallsThrough;
    }
    // Decide whether this line belongs to the same group of alternatives as the preceding block, as
    // an "else" belongs to its "if". A closing brace on its own line also stays in the group, so
    // that an "else" or "catch" on the next line can still join that group.
    return isWhenEntry(code)
        || code.equals("}")
        || CATCH.matcher(code).matches()
        || (ELSE.matcher(code).matches() && !CATCH.matcher(sibling).matches());
  }

  private boolean isWhenEntry(String code) {
    return code.contains("->") && WHEN.matcher(blocks.getFirst().code()).matches();
  }

  private static long unclosed(String code) {
    return code.chars().filter(c -> c == '(').count() - code.chars().filter(c -> c == ')').count();
  }
}
