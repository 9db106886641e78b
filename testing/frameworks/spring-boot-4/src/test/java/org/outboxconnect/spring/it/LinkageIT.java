package org.outboxconnect.spring.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** Finds calls that compile against the latest Spring Boot, but would fail on an older one. */
@Tag("extended")
class LinkageIT {

  private static final String CALLERS = ".*/libraries/integrations/.*/(spring|micrometer)/.*";

  /** The classes that this module lacks on purpose, or that only one version of Boot has. */
  private static final String OPTIONAL = ".*(mongo|bson|opentelemetry|/health/).*";

  @Test
  void should_use_only_members_that_this_version_has() throws IOException {
    List<MemberRefEntry> used = new ArrayList<>();
    for (Resource file :
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:org/outboxconnect/**/*.class")) {
      if (file.getURL().getPath().matches(CALLERS)) {
        for (PoolEntry entry : read(file).constantPool()) {
          if (entry instanceof MemberRefEntry member
              && member.owner().asInternalName().matches("(org|io|jakarta|reactor|tools)/.*")
              && !member.owner().asInternalName().matches(OPTIONAL)) {
            used.add(member);
          }
        }
      }
    }

    assertThat(used).anyMatch(member -> member.owner().name().stringValue().contains("spring"));
    assertThat(used.stream().filter(member -> !has(member.owner().asInternalName(), member)))
        .map(member -> member.owner().asInternalName() + "." + member.name() + member.type())
        .isEmpty();
  }

  private static boolean has(String className, MemberRefEntry member) {
    Resource file = new ClassPathResource(className + ".class");
    if (!file.exists()) {
      return false;
    }
    ClassModel type = read(file);
    String signature = member.name() + " " + member.type();
    Stream<String> declared =
        Stream.concat(
            type.methods().stream().map(each -> each.methodName() + " " + each.methodType()),
            type.fields().stream().map(each -> each.fieldName() + " " + each.fieldType()));
    return declared.anyMatch(signature::equals)
        || Stream.concat(type.superclass().stream(), type.interfaces().stream())
            .anyMatch(parent -> has(parent.asInternalName(), member));
  }

  private static ClassModel read(Resource file) {
    try {
      return ClassFile.of().parse(file.getContentAsByteArray());
    } catch (IOException failure) {
      throw new AssertionError("Cannot read " + file, failure);
    }
  }
}
