package org.outboxconnect.scan.internal;

import com.github.javaparser.JavaParser;
import com.github.javaparser.ParseResult;
import com.github.javaparser.ParserConfiguration;
import com.github.javaparser.ast.CompilationUnit;
import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.body.ClassOrInterfaceDeclaration;
import com.github.javaparser.ast.body.MethodDeclaration;
import com.github.javaparser.ast.body.Parameter;
import com.github.javaparser.ast.body.TypeDeclaration;
import com.github.javaparser.ast.body.VariableDeclarator;
import com.github.javaparser.ast.expr.AssignExpr;
import com.github.javaparser.ast.expr.Expression;
import com.github.javaparser.ast.expr.FieldAccessExpr;
import com.github.javaparser.ast.expr.LambdaExpr;
import com.github.javaparser.ast.expr.LiteralStringValueExpr;
import com.github.javaparser.ast.expr.MethodCallExpr;
import com.github.javaparser.ast.expr.MethodReferenceExpr;
import com.github.javaparser.ast.expr.ObjectCreationExpr;
import com.github.javaparser.ast.nodeTypes.NodeWithAnnotations;
import com.github.javaparser.ast.nodeTypes.NodeWithImplements;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Reads Java sources. It uses declared types only, so it needs neither a build nor a class path.
 */
final class JavaReader {

  private final JavaParser parser =
      new JavaParser(
          new ParserConfiguration()
              .setLanguageLevel(ParserConfiguration.LanguageLevel.BLEEDING_EDGE)
              .setAttributeComments(false));

  /**
   * What a method can refer to.
   *
   * @param created the variables that hold an object which the method created
   * @param inEntity whether an ORM stores the fields of the method's class
   */
  private record Variables(Map<String, String> types, Set<String> created, boolean inEntity) {}

  /** Adds the methods of a file. Returns false if it has a syntax error. */
  boolean read(String path, String text, Program program) {
    ParseResult<CompilationUnit> result = parser.parse(text);
    CompilationUnit unit =
        result.getResult().filter(each -> each.getParsed() == Node.Parsedness.PARSED).orElse(null);
    if (unit == null) {
      return false;
    }
    Map<String, String> inFile = declaredTypes(unit);
    for (TypeDeclaration<?> type : unit.findAll(TypeDeclaration.class)) {
      program.addType(type.getNameAsString(), supertypes(type));
      Map<String, String> fields = new HashMap<>(inFile);
      type.getFields().forEach(field -> fields.putAll(declaredTypes(field)));
      for (MethodDeclaration method : type.getMethods()) {
        program.add(read(path, type, method, fields));
      }
    }
    return true;
  }

  private static Routine read(
      String path, TypeDeclaration<?> type, MethodDeclaration method, Map<String, String> fields) {
    Routine routine =
        new Routine(path, Language.JAVA, type.getNameAsString(), method.getNameAsString());
    Scope ofClass =
        method.isPrivate() ? Scope.PLAIN : Apis.scopeOfAnnotations(annotations(type), Scope.PLAIN);
    String parameters =
        method.getParameters().stream().map(JavaReader::annotations).collect(Collectors.joining());
    Scope scope = Apis.scopeOfAnnotations(annotations(method) + parameters, ofClass);
    Map<String, String> types = new HashMap<>(fields);
    types.putAll(declaredTypes(method));
    Set<String> created = new HashSet<>();
    method.walk(
        VariableDeclarator.class,
        each -> {
          if (each.getInitializer().filter(Expression::isObjectCreationExpr).isPresent()) {
            created.add(each.getNameAsString());
          }
        });
    boolean isEntity =
        annotations(type)
            .matches("(?s).*@(Entity|Embeddable|MappedSuperclass|PersistenceCapable)\\b.*");
    Variables variables = new Variables(types, created, isEntity);
    collect(method, Apis.scopeOf("", routine.name, scope), Branch.root(), variables, routine);
    return routine;
  }

  /** Lambdas and anonymous classes count as part of the method that contains them. */
  private static void collect(
      Node node, Scope scope, Branch branch, Variables variables, Routine routine) {
    Scope inner = scope;
    if (node instanceof MethodCallExpr call) {
      Call found =
          call(
              call.getName(),
              call.getScope().orElse(null),
              call.getNameAsString(),
              scope,
              branch,
              variables);
      routine.calls.add(found);
      inner = Apis.scopeOf(found.type() + found.receiver(), found.name(), scope);
    } else if (node instanceof MethodReferenceExpr reference) {
      routine.calls.add(
          call(node, reference.getScope(), reference.getIdentifier(), scope, branch, variables));
    } else if (node instanceof LiteralStringValueExpr literal) {
      Apis.writtenTable(literal.getValue())
          .ifPresent(table -> routine.calls.add(Call.sql(line(node), table, branch)));
    } else if (node instanceof AssignExpr assignment
        && mayBeStored(assignment.getTarget(), variables)) {
      routine.calls.add(Call.assignment(line(node), branch));
    }
    IdentityHashMap<Node, Branch> blocks = JavaBranches.of(node, branch);
    for (Node child : node.getChildNodes().stream().sorted(Node.NODE_BY_BEGIN_POSITION).toList()) {
      boolean callback =
          child instanceof LambdaExpr
              || child instanceof ObjectCreationExpr
              || child instanceof MethodReferenceExpr;
      Scope ofChild =
          child instanceof MethodDeclaration hook
              ? Apis.scopeOf("", hook.getNameAsString(), scope)
              : callback ? inner : scope;
      collect(child, ofChild, blocks.getOrDefault(child, branch), variables, routine);
    }
  }

  private static boolean mayBeStored(Expression target, Variables variables) {
    return variables.inEntity()
        || (target instanceof FieldAccessExpr field
            && !field.getScope().isThisExpr()
            && !variables.created().contains(field.getScope().toString()));
  }

  /** Whether nothing uses the result. The body of a lambda and a method reference may be either. */
  private static boolean isStatement(Node at) {
    // The node of a method call is its name.
    return at instanceof MethodReferenceExpr
        || at.getParentNode()
            .flatMap(Node::getParentNode)
            .filter(ExpressionStmt.class::isInstance)
            .isPresent();
  }

  private static Call call(
      Node at,
      @Nullable Expression target,
      String name,
      Scope scope,
      Branch branch,
      Variables variables) {
    if (target == null || target.isThisExpr() || target.isSuperExpr()) {
      return new Call(line(at), "", "", name, scope, branch, isStatement(at));
    } else if (target instanceof ObjectCreationExpr created) {
      return new Call(
          line(at),
          nameOf(created.getType()),
          nameOf(created.getType()),
          name,
          scope,
          branch,
          false);
    }
    String receiver =
        target instanceof NodeWithSimpleName<?> named
            ? named.getNameAsString()
            : target.isTypeExpr() ? target.toString().replaceAll("<.*|.*\\.", "") : "(…)";
    boolean isClass = receiver.matches("[A-Z].*");
    String type =
        target.isMethodCallExpr()
            ? ""
            : variables.types().getOrDefault(receiver, isClass ? receiver : "");
    boolean command =
        isStatement(at)
            && !variables.created().contains(receiver)
            && (!isClass || at instanceof MethodReferenceExpr);
    return new Call(line(at), receiver, type, name, scope, branch, command);
  }

  private static Map<String, String> declaredTypes(Node root) {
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

  private static List<String> supertypes(TypeDeclaration<?> type) {
    List<ClassOrInterfaceType> all = new ArrayList<>();
    if (type instanceof NodeWithImplements<?> implementing) {
      all.addAll(implementing.getImplementedTypes());
    }
    if (type instanceof ClassOrInterfaceDeclaration extending) {
      all.addAll(extending.getExtendedTypes());
    }
    return all.stream().map(JavaReader::nameOf).toList();
  }

  private static String nameOf(Type type) {
    String name = type instanceof ClassOrInterfaceType named ? named.getNameAsString() : "";
    return name.equals("Session") && isJmsSession(type) ? "JmsSession" : name;
  }

  /** JMS and Hibernate both have a type {@code Session}. */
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

  private static String annotations(NodeWithAnnotations<?> node) {
    return node.getAnnotations().stream().map(Node::toString).collect(Collectors.joining(" "));
  }

  private static int line(Node node) {
    return node.getEnd().map(position -> position.line).orElse(1);
  }
}
