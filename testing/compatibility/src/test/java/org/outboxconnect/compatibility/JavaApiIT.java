package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.output.OutputFilter;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.AnnotationDefaultAttribute;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.testing.JavaApi;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;

/**
 * Compares the stable types of {@link JavaApi} with those of the latest release, using japicmp. A
 * class may move to another of our jars if users get that jar as a transitive compile dependency.
 */
@Tag("ci")
class JavaApiIT {

  private static final String OWN_COMPILE_DEPENDENCIES =
      "/project/dependencies/dependency[groupId='org.outboxconnect' or groupId='${project.groupId}']"
          + "[not(scope) or scope='compile'][not(optional='true')][not(type)]/artifactId";

  private static final String ABSENT_LIBRARIES =
      "(io.debezium|io.micrometer.tracing|io.r2dbc|org.aopalliance|org.hibernate|org.springframework|org.testcontainers|reactor|software.amazon)\\..*";

  private static final List<JavaApi.Type> STABLE =
      JavaApi.types(Current.path("")).stream().filter(JavaApi.Type::isStable).toList();

  private final Release release = Release.LATEST;

  static List<String> artifacts() {
    return STABLE.stream().map(JavaApi.Type::artifactId).distinct().toList();
  }

  @ParameterizedTest
  @MethodSource("artifacts")
  void should_stay_binary_and_source_compatible(String artifactId) throws Exception {
    release.assumeBuilt();
    Path released = release.jar(artifactId);
    Set<Path> current = withOwnDependencies(artifactId);

    List<JApiClass> compared =
        comparator(release, current).compare(archives(Set.of(released)), archives(current));
    // The comparator also reports package-private constructors; this keeps public and protected.
    new OutputFilter(Options.newDefault()).filter(compared);
    List<JApiClass> api =
        compared.stream()
            .filter(type -> type.getOldClass().filter(JavaApiIT::isApi).isPresent())
            .toList();
    List<JApiClass> broken =
        api.stream()
            .filter(type -> !type.isBinaryCompatible() || !type.isSourceCompatible())
            .filter(type -> !hasOnlyNewOptionalElements(type))
            .toList();

    assertThat(api).as("listed types in %s", released).isNotEmpty();
    assertThat(broken)
        .withFailMessage(() ->
            "%s breaks released API. [Hint: keep the old form and deprecate it]%n%s"
                .formatted(artifactId, report(broken, released, current)))
        .isEmpty();
  }

  /** japicmp takes a new annotation element for an abstract method, even if it has a default. */
  private static boolean hasOnlyNewOptionalElements(JApiClass type) {
    return type.getNewClass().filter(CtClass::isAnnotation).isPresent()
        && type.isBinaryCompatible()
        && type.getMethods().stream()
            .filter(method -> !method.isSourceCompatible())
            .allMatch(method ->
                method.getOldMethod().isEmpty()
                    && method
                            .getNewMethod()
                            .orElseThrow()
                            .getMethodInfo2()
                            .getAttribute(AnnotationDefaultAttribute.tag)
                        != null);
  }

  private static JarArchiveComparator comparator(Release release, Set<Path> current)
      throws IOException {
    List<String> released = new ArrayList<>();
    release.jars().values().forEach(jar -> released.add(jar.toString()));
    released.add(release.monitorJar().toString()); // has libraries that we may no longer use

    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    options.setNoAnnotations(true);
    // japicmp appends the test's class path to both, which supplies the libraries.
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.setOldClassPath(released);
    options.setNewClassPath(current.stream().map(Path::toString).toList());
    // No public class extends a missing class of these libraries.
    options
        .getIgnoreMissingClasses()
        .setIgnoreMissingClassRegularExpression(List.of(Pattern.compile(ABSENT_LIBRARIES)));
    return new JarArchiveComparator(options);
  }

  private static boolean isApi(CtClass type) {
    try {
      CtClass outer = type.getDeclaringClass();
      boolean isListed =
          outer == null
              ? STABLE.stream().anyMatch(listed -> listed.name().equals(type.getName()))
              : isApi(outer);
      return isListed
          && (Modifier.isPublic(type.getModifiers()) || Modifier.isProtected(type.getModifiers()));
    } catch (NotFoundException e) {
      throw new AssertionError("Cannot load the enclosing class of " + type.getName(), e);
    }
  }

  private static Set<Path> withOwnDependencies(String artifactId) throws Exception {
    Path jar = Current.jar(artifactId);
    Set<Path> jars = new LinkedHashSet<>(Set.of(jar));
    try (FileSystem content = FileSystems.newFileSystem(jar);
        InputStream in =
            Files.newInputStream(
                content.getPath("META-INF/maven/org.outboxconnect", artifactId, "pom.xml"))) {
      Document pom = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(in);
      NodeList names =
          (NodeList)
              XPathFactory.newInstance()
                  .newXPath()
                  .evaluate(OWN_COMPILE_DEPENDENCIES, pom, XPathConstants.NODESET);
      for (int i = 0; i < names.getLength(); i++) {
        jars.addAll(withOwnDependencies(names.item(i).getTextContent()));
      }
    }
    return jars;
  }

  private static List<JApiCmpArchive> archives(Set<Path> jars) {
    return jars.stream().map(jar -> new JApiCmpArchive(jar.toFile(), "n.a.")).toList();
  }

  private static String report(List<JApiClass> broken, Path released, Set<Path> current) {
    Options options = Options.newDefault();
    options.setOldArchives(archives(Set.of(released)));
    options.setNewArchives(archives(current));
    options.setOutputOnlyModifications(true);
    return new StdoutOutputGenerator(options, new ArrayList<>(broken)).generate();
  }
}
