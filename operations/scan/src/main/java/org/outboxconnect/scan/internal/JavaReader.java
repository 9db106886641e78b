package org.outboxconnect.scan.internal;

import com.github.javaparser.JavaParser;
import com.github.javaparser.ParseResult;
import com.github.javaparser.ParserConfiguration;
import com.github.javaparser.ast.CompilationUnit;
import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.body.CallableDeclaration;
import com.github.javaparser.ast.body.ClassOrInterfaceDeclaration;
import com.github.javaparser.ast.body.FieldDeclaration;
import com.github.javaparser.ast.body.MethodDeclaration;
import com.github.javaparser.ast.body.Parameter;
import com.github.javaparser.ast.body.TypeDeclaration;
import com.github.javaparser.ast.body.VariableDeclarator;
import com.github.javaparser.ast.expr.AnnotationExpr;
import com.github.javaparser.ast.expr.AssignExpr;
import com.github.javaparser.ast.expr.ClassExpr;
import com.github.javaparser.ast.expr.Expression;
import com.github.javaparser.ast.expr.LambdaExpr;
import com.github.javaparser.ast.expr.LiteralStringValueExpr;
import com.github.javaparser.ast.expr.MethodCallExpr;
import com.github.javaparser.ast.expr.MethodReferenceExpr;
import com.github.javaparser.ast.expr.ObjectCreationExpr;
import com.github.javaparser.ast.nodeTypes.NodeWithAnnotations;
import com.github.javaparser.ast.nodeTypes.NodeWithArguments;
import com.github.javaparser.ast.nodeTypes.NodeWithImplements;
import com.github.javaparser.ast.type.ClassOrInterfaceType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Parses the Java files of a scanned source tree, and adds each method and constructor to the
 * {@link Program} as a {@link Routine}. The reader uses only the type names that are written in the
 * source, so it needs neither a build nor a class path.
 */
final class JavaReader {

  private final JavaParser parser =
      new JavaParser(
          new ParserConfiguration()
              .setLanguageLevel(ParserConfiguration.LanguageLevel.BLEEDING_EDGE)
              .setAttributeComments(false));

  /** Adds the methods of a file to {@code program}. Returns false if the file cannot be parsed. */
  boolean read(String path, String text, Program program) {
    ParseResult<CompilationUnit> result = parser.parse(text);
    CompilationUnit unit =
        result.getResult().filter(each -> each.getParsed() == Node.Parsedness.PARSED).orElse(null);
    if (unit == null) {
      return false;
    }
    unit.getImports().forEach(each -> program.types().addImport(path, each.getNameAsString()));
    Map<String, String> inFile = JavaCalls.declaredTypes(unit);
    for (TypeDeclaration<?> type : unit.findAll(TypeDeclaration.class)) {
      program.types().add(type.getNameAsString(), path, supertypes(type));
      addConstants(path, type, program.settings());
      Map<String, String> fields = new HashMap<>(inFile);
      type.getFields().forEach(field -> fields.putAll(JavaCalls.declaredTypes(field)));
      type.getMethods().forEach(method -> program.add(read(path, type, method, fields)));
      type.getConstructors()
          .forEach(constructor -> program.add(read(path, type, constructor, fields)));
    }
    return true;
  }

  private static Routine read(
      String path,
      TypeDeclaration<?> type,
      CallableDeclaration<?> method,
      Map<String, String> fields) {
    String name = method.isConstructorDeclaration() ? Apis.CONSTRUCTOR : method.getNameAsString();
    Scope ofClass =
        method.isPrivate() || method.isConstructorDeclaration()
            ? Scope.PLAIN
            : Apis.scopeOfAnnotations(annotations(type), Scope.PLAIN);
    String annotations =
        annotations(method)
            + method.getParameters().stream()
                .map(JavaReader::annotations)
                .collect(Collectors.joining());
    Scope scope = Apis.scopeOf("", name, Apis.scopeOfAnnotations(annotations, ofClass));
    Routine routine = new Routine(path, Language.JAVA, type.getNameAsString(), name, scope);
    List<String> parameters =
        method.getParameters().stream().map(each -> JavaCalls.nameOf(each.getType())).toList();
    routine.parameters =
        method.getParameters().stream().anyMatch(Parameter::isVarArgs) ? null : parameters;
    routine.parameterNames =
        method.getParameters().stream().map(Parameter::getNameAsString).toList();
    routine.hasOwnTransaction = annotations.contains("REQUIRES_NEW");
    routine.returns =
        method instanceof MethodDeclaration declared
            ? JavaCalls.nameOf(declared.getType())
            : routine.owner;
    if (Apis.listens(annotations, name)) {
      List<String> named =
          method.getAnnotations().stream()
              .filter(each -> Apis.listens(each.toString(), ""))
              .flatMap(each -> each.findAll(ClassExpr.class).stream())
              .map(each -> JavaCalls.nameOf(each.getType()))
              .toList();
      routine.events =
          (named.isEmpty() ? parameters.stream().limit(1) : named.stream())
              .map(each -> Apis.isAnyType(each) ? "" : each)
              .toList();
    }
    routine.isEntryPoint = Apis.isEntryPoint(annotations);
    boolean isEntity =
        annotations(type)
            .matches("(?s).*@(Entity|Embeddable|MappedSuperclass|PersistenceCapable)\\b.*");
    collect(
        method,
        scope,
        Branch.root(),
        new JavaCalls(routine.owner, method, fields, isEntity),
        routine);
    return routine;
  }

  /**
   * Adds a class's string constants to {@code settings}, because they may be topic names. The
   * constants are the values of final fields, and the values that Spring injects with
   * {@code @Value}.
   */
  private static void addConstants(String path, TypeDeclaration<?> type, Settings settings) {
    String owner = type.getNameAsString();
    for (FieldDeclaration field : type.getFields()) {
      for (VariableDeclarator variable : field.getVariables()) {
        injected(field)
            .or(() -> variable.getInitializer().filter(any -> field.isFinal()))
            .map(value ->
                JavaCalls.text(
                    value,
                    name -> type.getFieldByName(name).isPresent() ? owner + "." + name : name))
            .filter(text -> !text.isEmpty())
            .ifPresent(text ->
                List.of(owner + "." + variable.getName(), variable.getNameAsString())
                    .forEach(name -> settings.addConstant(name, path, text)));
      }
    }
    type.getConstructors().stream()
        .flatMap(each -> each.getParameters().stream())
        .forEach(each ->
            injected(each)
                .ifPresent(value ->
                    settings.addConstant(
                        owner + "." + each.getName(), path, JavaCalls.text(value, name -> name))));
  }

  private static Optional<Expression> injected(NodeWithAnnotations<?> node) {
    return node.getAnnotationByName("Value")
        .filter(AnnotationExpr::isSingleMemberAnnotationExpr)
        .map(each -> each.asSingleMemberAnnotationExpr().getMemberValue());
  }

  /**
   * Adds the calls in a node of the syntax tree, and in all of its descendants, to {@code routine}.
   * Lambdas and anonymous classes count as part of the method that contains them.
   */
  private static void collect(
      Node node, Scope scope, Branch branch, JavaCalls calls, Routine routine) {
    Scope inner = scope;
    int index = routine.calls.size();
    Call call = calls.of(node, scope, branch);
    if (call != null) {
      routine.calls.add(call);
      inner = Apis.scopeOf(call.type() + call.receiver(), call.name(), scope);
      if (inner == scope && node instanceof MethodCallExpr step && Threads.isMovedByChain(step)) {
        inner = scope.enter(Scope.ASYNC);
      }
    } else if (node instanceof LiteralStringValueExpr literal) {
      Apis.writtenTable(literal.getValue())
          .ifPresent(
              table -> routine.calls.add(Call.sql(JavaCalls.line(node), table, branch).in(scope)));
    } else if (node instanceof AssignExpr assignment && calls.mayBeStored(assignment.getTarget())) {
      routine.calls.add(Call.assignment(JavaCalls.line(node), branch).in(scope));
    }
    IdentityHashMap<Node, Branch> blocks = JavaBranches.of(node, branch);
    for (Node child : node.getChildNodes().stream().sorted(Node.NODE_BY_BEGIN_POSITION).toList()) {
      boolean callback =
          child instanceof LambdaExpr
              || child instanceof ObjectCreationExpr
              || child instanceof MethodReferenceExpr
              || Threads.isListOfTasks(child);
      Scope ofChild =
          child instanceof MethodDeclaration hook
              ? Apis.scopeOf("", hook.getNameAsString(), inner)
              : callback ? inner : scope;
      int from = routine.calls.size();
      collect(child, ofChild, blocks.getOrDefault(child, branch), calls, routine);
      if (callback) {
        calls.addBody(child, from, routine.calls.size());
      }
    }
    if (call != null && node instanceof NodeWithArguments<?> receiver) {
      routine.callbacks.addAll(calls.callbacks(receiver, index));
    }
  }

  private static List<String> supertypes(TypeDeclaration<?> type) {
    List<ClassOrInterfaceType> all = new ArrayList<>();
    if (type instanceof NodeWithImplements<?> implementing) {
      all.addAll(implementing.getImplementedTypes());
    }
    if (type instanceof ClassOrInterfaceDeclaration extending) {
      all.addAll(extending.getExtendedTypes());
    }
    return all.stream().map(JavaCalls::nameOf).toList();
  }

  private static String annotations(NodeWithAnnotations<?> node) {
    return node.getAnnotations().stream().map(Node::toString).collect(Collectors.joining(" "));
  }
}
