package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A method or function of the scanned source code, reduced to the calls that it makes. Instances
 * are compared by identity.
 */
final class Routine {

  /** When a call runs, relative to a database transaction. */
  enum Scope {
    PLAIN,
    TRANSACTION,
    AFTER_COMMIT,
    /** The call runs on another thread, and therefore outside the caller's transaction. */
    ASYNC,
    /** The call runs on another thread, in a transaction that is not the caller's. */
    ASYNC_TRANSACTION;

    /** Returns the scope of code that has the scope {@code inner}, and is started in this one. */
    Scope enter(Scope inner) {
      if (inner == PLAIN || this == AFTER_COMMIT) {
        return this;
      }
      return isAsync() && inner == TRANSACTION ? ASYNC_TRANSACTION : inner;
    }

    boolean isAsync() {
      return this == ASYNC || this == ASYNC_TRANSACTION;
    }

    boolean isTransaction() {
      return this == TRANSACTION || this == ASYNC_TRANSACTION;
    }

    /**
     * Whether a call in this scope runs outside the transaction that triggered it, either after the
     * commit or on another thread.
     */
    boolean isDetached() {
      return this == AFTER_COMMIT || isAsync();
    }
  }

  /**
   * One call that a routine makes.
   *
   * @param receiver the name of the object on which the method is called, such as {@code orders} in
   *     {@code this.orders.save(order)}; empty if the call names no object
   * @param type the declared type of the receiver; empty if it is unknown
   * @param command whether the call seems to change an object that may be stored in the database,
   *     as a call of an entity's setter does. The scanner assumes such a change if the call's
   *     result is unused and the routine did not create the receiver.
   * @param arguments the call's arguments; null if even their number is unknown, as for a method
   *     reference
   */
  record Call(
      int line,
      String receiver,
      String type,
      String name,
      Scope scope,
      Branch branch,
      boolean command,
      @Nullable List<Argument> arguments) {

    /** Creates a {@code Call} that represents an SQL statement which changes a table. */
    static Call sql(int line, String table, Branch branch) {
      return new Call(line, table, "", Apis.SQL_WRITE, Scope.PLAIN, branch, true, null);
    }

    /**
     * Creates a {@code Call} that represents an assignment to a field. The assignment matters
     * because an ORM may store the field's new value at the commit.
     */
    static Call assignment(int line, Branch branch) {
      return new Call(line, "", "", Apis.ASSIGNMENT, Scope.PLAIN, branch, true, null);
    }

    Call in(Scope other) {
      return new Call(line, receiver, type, name, other, branch, command, arguments);
    }

    Argument argument(int index) {
      return arguments == null || index < 0 || index >= arguments.size()
          ? Argument.UNKNOWN
          : arguments.get(index);
    }

    @Override
    public String toString() {
      return name.equals(Apis.SQL_WRITE)
          ? "SQL"
          : receiver.isEmpty() ? name : receiver + "." + name;
    }
  }

  /**
   * An argument of a call, with what the scanner can learn about it from the source code.
   *
   * @param type its declared type; empty if it is unknown
   * @param source the call whose result is passed as the argument; null if the argument is not the
   *     result of a call
   * @param text its value as a string, with {@code ${name}} for each constant or property; empty if
   *     it is unknown
   * @param parameter if the calling routine passes on one of its own parameters as this argument,
   *     the index of that parameter; -1 in all other cases
   */
  record Argument(String type, @Nullable Call source, String text, int parameter) {
    static final Argument UNKNOWN = new Argument("", null, "", -1);
  }

  /**
   * A lambda, method reference or anonymous class that is an argument of a call.
   *
   * @param receiver the index in {@link #calls} of the call that receives the callback as an
   *     argument
   * @param argument the index of the callback among the arguments of that call
   * @param from the index in {@link #calls} of the first call inside the callback
   * @param to the index after the last call inside the callback
   */
  record Callback(int receiver, int argument, int from, int to) {}

  final String path;
  final Language language;
  final String owner;
  final String name;
  final Scope scope;
  final List<Call> calls = new ArrayList<>();
  final List<Callback> callbacks = new ArrayList<>();

  /** The names of this routine's parameters. The list is empty for languages other than Java. */
  List<String> parameterNames = List.of();

  /**
   * Whether this routine runs in a transaction of its own ({@code REQUIRES_NEW}), which commits
   * regardless of the caller's transaction.
   */
  boolean hasOwnTransaction;

  /**
   * The types of the in-process events, such as Spring application events, that this routine
   * listens to. An empty string in the list means that the routine receives events of any type.
   */
  List<String> events = List.of();

  /**
   * Whether a framework calls this routine directly, for example to handle a request or on a
   * schedule.
   */
  boolean isEntryPoint;

  /**
   * The types of this routine's parameters; null if the number of parameters is unknown or
   * variable.
   */
  @Nullable List<String> parameters;

  /** The return type of this routine; empty if the type is unknown. */
  String returns = "";

  /**
   * Creates a routine without calls. {@code owner} is the name of the routine's class, and is empty
   * for a function that belongs to no class.
   */
  Routine(String path, Language language, String owner, String name, Scope scope) {
    this.path = path;
    this.language = language;
    this.owner = owner;
    this.name = name;
    this.scope = scope;
  }

  /**
   * Whether a single run of this routine can make both calls. For example, the result is false if
   * one call is in an {@code if} block and the other is in its {@code else} block. It is also false
   * if both arguments are the same call.
   */
  boolean mayMakeBoth(Call one, Call other) {
    int first = calls.indexOf(one);
    int second = calls.indexOf(other);
    return first != second
        && !(first < second
            ? one.branch().excludes(other.branch())
            : other.branch().excludes(one.branch()));
  }

  @Override
  public String toString() {
    return name.isEmpty() ? "the enclosing function" : owner.isEmpty() ? name : owner + "." + name;
  }
}
