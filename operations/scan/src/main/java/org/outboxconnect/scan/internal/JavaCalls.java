package org.outboxconnect.scan.internal;

import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.NodeList;
import com.github.javaparser.ast.body.CallableDeclaration;
import com.github.javaparser.ast.body.Parameter;
import com.github.javaparser.ast.body.VariableDeclarator;
import com.github.javaparser.ast.expr.AssignExpr;
import com.github.javaparser.ast.expr.BinaryExpr;
import com.github.javaparser.ast.expr.CastExpr;
import com.github.javaparser.ast.expr.Expression;
import com.github.javaparser.ast.expr.FieldAccessExpr;
import com.github.javaparser.ast.expr.MethodCallExpr;
import com.github.javaparser.ast.expr.MethodReferenceExpr;
import com.github.javaparser.ast.expr.NameExpr;
import com.github.javaparser.ast.expr.ObjectCreationExpr;
import com.github.javaparser.ast.expr.StringLiteralExpr;
import com.github.javaparser.ast.nodeTypes.NodeWithArguments;
import com.github.javaparser.ast.nodeTypes.NodeWithSimpleName;
import com.github.javaparser.ast.stmt.ExpressionStmt;
import com.github.javaparser.ast.type.ClassOrInterfaceType;
import com.github.javaparser.ast.type.Type;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Converts the calls in one Java method of the scanned source code into {@link Call} objects. The
 * types and values of a call's arguments and of its receiver (the object before the dot) come from
 * the declarations in the source.
 */
final class JavaCalls {

  private final String owner;
  private final List<String> parameters;
  private final Map<String, String> types;
  private final boolean inEntity;

  /** The initializers of the local variables that are never assigned again. */
  private final Map<String, Expression> values = new HashMap<>();

  /** The variables that the scanned method initializes with {@code new}. */
  private final Set<String> created = new HashSet<>();

  /**
   * Records which calls are inside each callback. A callback is a lambda, a method reference or an
   * anonymous class. The list {@link Routine#calls} has all calls of the scanned method, including
   * the calls inside its callbacks. Each array in this map holds two indexes into that list: the
   * index of the callback's first call, and the index after its last call.
   */
  private final IdentityHashMap<Node, int[]> bodies = new IdentityHashMap<>();

  /**
   * Prepares to read a method. {@code inEntity} is true if an ORM stores the fields of the method's
   * class.
   */
  JavaCalls(
      String owner, CallableDeclaration<?> method, Map<String, String> fields, boolean inEntity) {
    this.owner = owner;
    this.inEntity = inEntity;
    parameters =
        method.getParameters().stream()
            .map(Parameter::getNameAsString)
            .collect(Collectors.toList());
    types = new HashMap<>(fields);
    types.putAll(declaredTypes(method));
    Set<String> ambiguous = new HashSet<>();
    for (VariableDeclarator variable : method.findAll(VariableDeclarator.class)) {
      String name = variable.getNameAsString();
      Expression value = variable.getInitializer().orElse(null);
      if (value == null || values.put(name, value) != null) {
        ambiguous.add(name);
      }
      if (value instanceof ObjectCreationExpr) {
        created.add(name);
      }
    }
    method.walk(AssignExpr.class, each -> ambiguous.add(each.getTarget().toString()));
    values.keySet().removeAll(ambiguous);
    parameters.replaceAll(name -> ambiguous.contains(name) ? "" : name);
  }

  /**
   * Converts a node of the syntax tree into a {@link Call}. Returns null if the node is not a
   * method call, a method reference or a constructor call.
   */
  @Nullable Call of(Node node, Scope scope, Branch branch) {
    return switch (node) {
      case MethodCallExpr call ->
          call(
              call.getName(),
              call.getScope().orElse(null),
              call.getNameAsString(),
              scope,
              branch,
              arguments(call.getArguments()));
      case MethodReferenceExpr reference ->
          call(node, reference.getScope(), reference.getIdentifier(), scope, branch, null);
      case ObjectCreationExpr creation -> {
        String type = nameOf(creation.getType());
        yield new Call(
            line(creation.getType()),
            type,
            type,
            Apis.CONSTRUCTOR,
            scope,
            branch,
            false,
            arguments(creation.getArguments()));
      }
      default -> null;
    };
  }

  void addBody(Node callback, int from, int to) {
    if (!(callback instanceof ObjectCreationExpr creation)
        || creation.getAnonymousClassBody().isPresent()) {
      bodies.put(callback, new int[] {from, to});
    }
  }

  /**
   * Returns the callbacks among a call's arguments, including those that are passed through a local
   * variable.
   */
  List<Routine.Callback> callbacks(NodeWithArguments<?> call, int index) {
    List<Routine.Callback> callbacks = new ArrayList<>();
    for (int i = 0; i < call.getArguments().size(); i++) {
      Expression argument = call.getArgument(i);
      int[] body =
          bodies.get(
              argument instanceof NameExpr name ? values.get(name.getNameAsString()) : argument);
      if (body != null) {
        callbacks.add(new Routine.Callback(index, i, body[0], body[1]));
      }
    }
    return callbacks;
  }

  boolean mayBeStored(Expression target) {
    return inEntity
        || (target instanceof FieldAccessExpr field
            && !field.getScope().isThisExpr()
            && !created.contains(field.getScope().toString()));
  }

  private Call call(
      Node at,
      @Nullable Expression target,
      String name,
      Scope scope,
      Branch branch,
      @Nullable List<Argument> arguments) {
    if (target == null || target.isThisExpr() || target.isSuperExpr()) {
      return new Call(line(at), "", "", name, scope, branch, isStatement(at), arguments);
    } else if (target instanceof ObjectCreationExpr creation) {
      String type = nameOf(creation.getType());
      return new Call(line(at), type, type, name, scope, branch, false, arguments);
    }
    String receiver =
        target instanceof NodeWithSimpleName<?> named
            ? named.getNameAsString()
            : target.isTypeExpr() ? target.toString().replaceAll("<.*|.*\\.", "") : "(…)";
    boolean isClass = receiver.matches("[A-Z].*");
    String type =
        target.isMethodCallExpr() ? "" : types.getOrDefault(receiver, isClass ? receiver : "");
    boolean command =
        isStatement(at)
            && !created.contains(receiver)
            && (!isClass || at instanceof MethodReferenceExpr);
    return new Call(line(at), receiver, type, name, scope, branch, command, arguments);
  }

  private List<Argument> arguments(NodeList<Expression> expressions) {
    return expressions.stream().map(each -> argument(each, true)).toList();
  }

  private Argument argument(Expression value, boolean followsVariable) {
    return switch (value) {
      case NameExpr variable -> {
        String name = variable.getNameAsString();
        String declared = types.getOrDefault(name, "");
        Expression initializer = values.get(name);
        if (initializer != null && followsVariable) {
          Argument initial = argument(initializer, false);
          boolean isExact = initializer.isObjectCreationExpr() || Apis.isAnyType(declared);
          yield isExact
              ? initial
              : new Argument(declared, null, initial.text(), initial.parameter());
        }
        yield new Argument(
            declared,
            null,
            parameters.contains(name) ? "" : text(value, this::qualified),
            parameters.indexOf(name));
      }
      case ObjectCreationExpr creation -> {
        String type = nameOf(creation.getType());
        Argument topic =
            type.equals("ProducerRecord") && creation.getArguments().isNonEmpty()
                ? argument(creation.getArgument(0), followsVariable)
                : Argument.UNKNOWN;
        yield new Argument(type, null, topic.text(), topic.parameter());
      }
      case MethodCallExpr call ->
          new Argument(
              classOfChain(call),
              call(
                  call.getName(),
                  call.getScope().orElse(null),
                  call.getNameAsString(),
                  Scope.PLAIN,
                  Branch.root(),
                  null),
              "",
              -1);
      case CastExpr cast -> new Argument(nameOf(cast.getType()), null, "", -1);
      default ->
          new Argument(value.isThisExpr() ? owner : "", null, text(value, this::qualified), -1);
    };
  }

  private String qualified(String name) {
    return types.containsKey(name) ? owner + "." + name : name;
  }

  /**
   * Returns the class at which a chain of calls starts, such as {@code Placed} for {@code
   * Placed.builder().build()}. The result is empty if the chain does not start at a class name.
   */
  private static String classOfChain(MethodCallExpr call) {
    Expression target = call.getScope().orElse(null);
    return target instanceof MethodCallExpr previous
        ? classOfChain(previous)
        : target instanceof NodeWithSimpleName<?> named
                && named.getNameAsString().matches("[A-Z].*[a-z].*")
            ? named.getNameAsString()
            : "";
  }

  /**
   * Converts a string expression into an {@link Argument#text()}, in which each variable is
   * replaced by a placeholder. For example, {@code Topics.PREFIX + ".events"} becomes {@code
   * ${Topics.PREFIX}.events}. {@link Settings} later looks up the value of each placeholder by its
   * name. The function {@code qualified} takes a variable's name, and returns the name to use in
   * the placeholder.
   */
  static String text(Expression value, UnaryOperator<String> qualified) {
    return switch (value) {
      case StringLiteralExpr literal -> literal.asString();
      case NameExpr variable -> "${" + qualified.apply(variable.getNameAsString()) + "}";
      case FieldAccessExpr field ->
          "${"
              + (field.getScope() instanceof NodeWithSimpleName<?> type
                  ? type.getName() + "." + field.getName()
                  : qualified.apply(field.getNameAsString()))
              + "}";
      case BinaryExpr sum when sum.getOperator() == BinaryExpr.Operator.PLUS -> {
        String left = text(sum.getLeft(), qualified);
        String right = text(sum.getRight(), qualified);
        yield left.isEmpty() || right.isEmpty() ? "" : left + right;
      }
      default -> "";
    };
  }

  /**
   * Whether nothing uses the call's result. If the call is a method reference or the whole body of
   * a lambda, the source does not show whether the result is used. In both cases, the result counts
   * as unused.
   */
  private static boolean isStatement(Node at) {
    // For a method call, "at" is the node of the method's name. Its parent is the call, so the
    // statement is two levels up.
    return at instanceof MethodReferenceExpr
        || at.getParentNode()
            .flatMap(Node::getParentNode)
            .filter(ExpressionStmt.class::isInstance)
            .isPresent();
  }

  static Map<String, String> declaredTypes(Node root) {
    Map<String, String> types = new HashMap<>();
    root.walk(Parameter.class, each -> types.put(each.getNameAsString(), nameOf(each.getType())));
    root.walk(
        VariableDeclarator.class,
        each -> {
          Expression value = each.getInitializer().orElse(null);
          Type type =
              each.getType().isVarType() && value instanceof ObjectCreationExpr created
                  ? created.getType()
                  : each.getType();
          types.put(each.getNameAsString(), nameOf(type));
        });
    return types;
  }

  static String nameOf(Type type) {
    String name = type instanceof ClassOrInterfaceType named ? named.getNameAsString() : "";
    return name.equals("Session") && isJmsSession(type) ? "JmsSession" : name;
  }

  /**
   * Whether a type named {@code Session} is the JMS interface. The name alone does not show this,
   * because Hibernate also has a type named {@code Session}.
   */
  private static boolean isJmsSession(Type type) {
    return type.asString().contains(".jms.")
        || (type.asString().equals("Session")
            && type.findCompilationUnit().stream()
                .flatMap(unit -> unit.getImports().stream())
                .map(each -> each.getNameAsString())
                .filter(name -> name.endsWith(".Session") || name.endsWith(".jms"))
                .max(Comparator.comparing(name -> name.endsWith(".Session")))
                .filter(name -> name.contains(".jms"))
                .isPresent());
  }

  static int line(Node node) {
    return node.getEnd().map(position -> position.line).orElse(1);
  }
}
