package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Modifier;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.type.classreading.CachingMetadataReaderFactory;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.core.type.filter.AssignableTypeFilter;
import org.springframework.util.ClassUtils;

/**
 * Finds the concrete event classes whose instances can be passed to a listener method's event
 * parameter.
 */
final class Subtypes {

  private final List<String> applicationPackages;
  private final ResourceLoader resources;
  private final MetadataReaderFactory classFiles;

  Subtypes(List<String> applicationPackages, ResourceLoader resources) {
    this.applicationPackages = applicationPackages;
    this.resources = resources;
    this.classFiles = new CachingMetadataReaderFactory(resources);
  }

  /**
   * The concrete classes among a type and its subtypes. If the type is not sealed, its subtypes are
   * found by scanning the type's own package and the application's packages.
   */
  Set<Class<?>> of(Class<?> type) {
    Set<Class<?>> found = new LinkedHashSet<>();
    if (!Modifier.isAbstract(type.getModifiers())) {
      found.add(type);
    }
    if (type.isSealed()) {
      for (Class<?> permitted : type.getPermittedSubclasses()) {
        found.addAll(of(permitted));
      }
    } else if (!Modifier.isFinal(type.getModifiers())) {
      found.addAll(scan(type));
    }
    return found;
  }

  private List<Class<?>> scan(Class<?> type) {
    var scanner = new ClassPathScanningCandidateComponentProvider(false);
    scanner.setResourceLoader(resources);
    scanner.setMetadataReaderFactory(classFiles);
    scanner.addIncludeFilter(new AssignableTypeFilter(type));
    return Stream.concat(Stream.of(type.getPackageName()), applicationPackages.stream())
        .filter(name -> !name.isEmpty())
        .distinct()
        .flatMap(name -> scanner.findCandidateComponents(name).stream())
        .<Class<?>>map(found ->
            ClassUtils.resolveClassName(
                requireNonNull(found.getBeanClassName()), resources.getClassLoader()))
        .filter(found -> type.isAssignableFrom(found) && !Modifier.isAbstract(found.getModifiers()))
        .toList();
  }
}
