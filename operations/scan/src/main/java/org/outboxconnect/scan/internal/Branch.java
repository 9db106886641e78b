package org.outboxconnect.scan.internal;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A block in the control flow of a scanned method or function, such as a loop body or an {@code
 * else} block. Instances are compared by identity.
 */
final class Branch {

  /** The role of a block in the control flow. */
  enum Kind {
    FUNCTION,
    LOOP,
    TRY,
    FINALLY,
    /**
     * A group of alternatives, of which at most one runs. Each alternative, such as an {@code else}
     * block, is an {@link #ARM}.
     */
    CHOICE,
    ARM
  }

  private final @Nullable Branch parent;
  private final Kind kind;

  /**
   * The enclosing block that this block jumps out of, for example with {@code return}. The rest of
   * the enclosing block does not run after the jump. The field is set only for a {@link Kind#ARM}
   * that ends with a jump.
   */
  private @Nullable Branch leaves;

  private boolean isHandler;

  private Branch(@Nullable Branch parent, Kind kind) {
    this.parent = parent;
    this.kind = kind;
  }

  static Branch root() {
    return new Branch(null, Kind.FUNCTION);
  }

  Branch child(Kind childKind) {
    return new Branch(this, childKind);
  }

  /** Creates a child arm for an exception handler, such as a {@code catch} block. */
  Branch handler() {
    Branch arm = child(Kind.ARM);
    arm.isHandler = true;
    return arm;
  }

  boolean isInHandler() {
    return outwards().anyMatch(each -> each.isHandler);
  }

  /**
   * Records that this block ends with a jump out of the nearest enclosing block of the given kind.
   * If the current function has no such block, the jump leaves the function. The method does
   * nothing unless this block is a {@link Kind#ARM}.
   */
  void jumpsOutOf(Kind target) {
    if (kind == Kind.ARM) {
      leaves =
          outwards()
              .filter(each -> each.kind == target || each.kind == Kind.FUNCTION)
              .findFirst()
              .orElseThrow();
    }
  }

  /**
   * Whether the block {@code later} is skipped whenever this block runs. That is the case if the
   * two blocks are alternatives, or if this block jumps past {@code later}. The block {@code later}
   * must come after this block in the source.
   */
  boolean excludes(Branch later) {
    boolean runsAnyway =
        later.outwards().anyMatch(each -> each.kind == Kind.FINALLY && !isIn(each));
    return outwards()
        .takeWhile(each -> !later.isIn(each))
        .anyMatch(each ->
            (each.kind == Kind.ARM && later.isIn(each.parent))
                || (!runsAnyway && later.isIn(each.leaves)));
  }

  private boolean isIn(@Nullable Branch block) {
    return outwards().anyMatch(each -> each == block);
  }

  private Stream<Branch> outwards() {
    return parent == null ? Stream.of(this) : Stream.concat(Stream.of(this), parent.outwards());
  }
}
