package org.outboxconnect.rules;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasModifiers;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.outboxconnect.testing.JavaApi;

/** Keeps the list of API types complete. {@code JavaApiIT} compares those types with a release. */
class JavaApiTest {

  private static final Pattern ARTIFACT_ID =
      Pattern.compile("^  <artifactId>(.+)</artifactId>$", Pattern.MULTILINE);

  /** This method implements an internal interface, through which outboxctl reads the hint. */
  private static final String HINT_FOR_OUTBOXCTL =
      "org.outboxconnect.operations.config.UnreadableConnectorException.hinted()";

  private final List<JavaApi.Type> listed = JavaApi.types(Repository.ROOT);

  @Test
  void should_list_exactly_the_public_types_outside_internal_packages() {
    assertThat(productModules().flatMap(JavaApiTest::publicTypes))
        .as(
            "public types outside internal packages. [Hint: make a new type package-private, move it"
                + " to an internal package, or list it in %s]",
            JavaApi.PAGE)
        .containsExactlyInAnyOrderElementsOf(
            listed.stream().map(type -> type.artifactId() + " " + type.name()).toList());
  }

  @Test
  void should_use_only_stable_types_in_the_signatures_of_stable_types() {
    Set<String> stable =
        listed.stream()
            .filter(JavaApi.Type::isStable)
            .map(JavaApi.Type::name)
            .collect(Collectors.toSet());

    Stream<JavaMember> members =
        productModules()
            .flatMap(module -> Repository.mainClasses(module).stream())
            .filter(type -> stable.contains(topLevelName(type)) && isReachable(type))
            .flatMap(type -> type.getMembers().stream())
            .filter(JavaApiTest::isVisible);

    assertThat(
            members
                .filter(member -> !member.getFullName().equals(HINT_FOR_OUTBOXCTL))
                .filter(member -> !stable.containsAll(ownTypesOf(member)))
                .map(JavaMember::getFullName))
        .as("members of the stable API that take or return a type that is not stable")
        .isEmpty();
  }

  /** The examples and this repository's own test tools have no API, unless they are published. */
  private static Stream<String> productModules() {
    return Repository.modulesWithMainCode().stream()
        .filter(module ->
            !module.matches("(testing|examples)/.*")
                || pom(module).contains("<publish.skip>false<"));
  }

  private static Stream<String> publicTypes(String module) {
    String artifactId =
        ARTIFACT_ID.matcher(pom(module)).results().findFirst().orElseThrow().group(1);
    return Repository.mainClasses(module).stream()
        .filter(type -> type.isTopLevelClass() && isVisible(type))
        .map(JavaClass::getName)
        .filter(name -> !name.contains(".internal."))
        .map(name -> artifactId + " " + name);
  }

  private static List<String> ownTypesOf(JavaMember member) {
    return member.getAllInvolvedRawTypes().stream()
        .map(JavaApiTest::topLevelName)
        .filter(name -> name.startsWith("org.outboxconnect."))
        .toList();
  }

  private static String topLevelName(JavaClass type) {
    return type.getName().replaceFirst("\\$.*", "");
  }

  private static boolean isReachable(JavaClass type) {
    return isVisible(type) && type.getEnclosingClass().map(JavaApiTest::isReachable).orElse(true);
  }

  private static boolean isVisible(HasModifiers element) {
    Set<JavaModifier> modifiers = element.getModifiers();
    return modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED);
  }

  private static String pom(String module) {
    return Repository.read(Repository.ROOT.resolve(module).resolve("pom.xml"));
  }
}
