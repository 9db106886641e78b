package org.outboxconnect.scan.internal;

import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.body.MethodDeclaration;
import com.github.javaparser.ast.expr.ConditionalExpr;
import com.github.javaparser.ast.expr.LambdaExpr;
import com.github.javaparser.ast.nodeTypes.NodeWithBody;
import com.github.javaparser.ast.nodeTypes.NodeWithStatements;
import com.github.javaparser.ast.nodeTypes.SwitchNode;
import com.github.javaparser.ast.stmt.BreakStmt;
import com.github.javaparser.ast.stmt.CatchClause;
import com.github.javaparser.ast.stmt.ContinueStmt;
import com.github.javaparser.ast.stmt.IfStmt;
import com.github.javaparser.ast.stmt.ReturnStmt;
import com.github.javaparser.ast.stmt.SwitchEntry;
import com.github.javaparser.ast.stmt.ThrowStmt;
import com.github.javaparser.ast.stmt.TryStmt;
import com.github.javaparser.ast.stmt.YieldStmt;
import java.util.IdentityHashMap;
import org.outboxconnect.scan.internal.Branch.Kind;

/**
 * Divides Java statements into the blocks of their control flow, each of which is a {@link Branch}.
 */
final class JavaBranches {

  private JavaBranches() {}

  /**
   * Creates a {@link Branch} for each child of a syntax node that runs in a block of its own, such
   * as the body of a loop. The result maps each such child to its branch.
   */
  static IdentityHashMap<Node, Branch> of(Node node, Branch outer) {
    IdentityHashMap<Node, Branch> blocks = new IdentityHashMap<>();
    Branch choice = outer.child(Kind.CHOICE);
    if (node instanceof IfStmt test) {
      arm(test.getThenStmt(), choice, blocks);
      test.getElseStmt().ifPresent(other -> arm(other, choice, blocks));
    } else if (node instanceof ConditionalExpr test) {
      arm(test.getThenExpr(), choice, blocks);
      arm(test.getElseExpr(), choice, blocks);
    } else if (node instanceof SwitchNode cases) {
      Branch arm = choice.child(Kind.ARM);
      for (SwitchEntry entry : cases.getEntries()) {
        blocks.put(entry, arm);
        Node last = last(entry);
        boolean fallsThrough =
            !noteJump(last, arm)
                && entry.getType() == SwitchEntry.Type.STATEMENT_GROUP
                && !(last instanceof BreakStmt || last instanceof YieldStmt);
        arm = fallsThrough ? arm : choice.child(Kind.ARM);
      }
    } else if (node instanceof TryStmt attempt) {
      // Treat the try block and its catch blocks as alternatives, of which only one runs. A message
      // that a catch block sends reports or repairs a failure. It does not announce what the try
      // block wrote to the database, so the scanner must not report that write and that message as
      // a dual write.
      blocks.put(attempt.getTryBlock(), choice.child(Kind.ARM).child(Kind.TRY));
      attempt.getCatchClauses().forEach(each -> arm(each, choice, blocks));
      attempt.getFinallyBlock().ifPresent(each -> blocks.put(each, outer.child(Kind.FINALLY)));
    } else if (node instanceof NodeWithBody<?> loop) {
      blocks.put(loop.getBody(), outer.child(Kind.LOOP));
    } else if (node instanceof LambdaExpr lambda) {
      blocks.put(lambda.getBody(), outer.child(Kind.FUNCTION));
    } else if (node instanceof MethodDeclaration method) {
      method.getBody().ifPresent(body -> blocks.put(body, outer.child(Kind.FUNCTION)));
    }
    return blocks;
  }

  private static void arm(Node body, Branch choice, IdentityHashMap<Node, Branch> blocks) {
    Branch arm = body instanceof CatchClause ? choice.handler() : choice.child(Kind.ARM);
    noteJump(last(body), arm);
    blocks.put(body, arm);
  }

  private static boolean noteJump(Node last, Branch arm) {
    switch (last) {
      case ReturnStmt _ -> arm.jumpsOutOf(Kind.FUNCTION);
      case ThrowStmt _ -> arm.jumpsOutOf(Kind.TRY);
      case ContinueStmt _ -> arm.jumpsOutOf(Kind.LOOP);
      default -> {
        return false;
      }
    }
    return true;
  }

  private static Node last(Node node) {
    if (node instanceof CatchClause handler) {
      return last(handler.getBody());
    }
    return node instanceof NodeWithStatements<?> block
        ? block.getStatements().getLast().map(JavaBranches::last).orElse(node)
        : node;
  }
}
