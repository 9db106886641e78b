package org.outboxconnect.scan.internal;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The types that a source tree declares, by their simple names, and what each file imports. */
final class Types {

  private final Map<String, Set<String>> parents = new HashMap<>();
  private final Map<String, Set<String>> files = new HashMap<>();
  private final Map<String, Set<String>> imports = new HashMap<>();
  private final Map<String, Set<String>> ancestors = new HashMap<>();

  void add(String name, String path, List<String> supertypes) {
    parents.computeIfAbsent(name, any -> new HashSet<>()).addAll(supertypes);
    files.computeIfAbsent(name, any -> new HashSet<>()).add(path);
  }

  /**
   * Records that the file at {@code path} imports {@code name}. For a Java file, {@code name} is a
   * fully qualified name. For the other languages, the caller splits each import statement into
   * words, and passes each word separately.
   */
  void addImport(String path, String name) {
    imports.computeIfAbsent(path, any -> new HashSet<>()).add(name);
  }

  boolean imports(String path, String name) {
    return imports.getOrDefault(path, Set.of()).contains(name);
  }

  boolean importsFrom(String path, String prefix) {
    return imports.getOrDefault(path, Set.of()).stream().anyMatch(name -> name.startsWith(prefix));
  }

  boolean declares(String type) {
    return parents.containsKey(type);
  }

  boolean isSubtype(String type, String parent) {
    return withAncestors(type).contains(parent);
  }

  boolean isRelated(String one, String other) {
    return isSubtype(one, other) || isSubtype(other, one);
  }

  /**
   * Returns a type and all its supertypes. Call it only after all types are added, because the
   * result is cached.
   */
  Set<String> withAncestors(String type) {
    return ancestors.computeIfAbsent(type, this::collectAncestors);
  }

  private Set<String> collectAncestors(String type) {
    Set<String> found = new LinkedHashSet<>();
    for (Deque<String> open = new ArrayDeque<>(List.of(type)); !open.isEmpty(); ) {
      String next = open.pop();
      if (found.add(next)) {
        open.addAll(parents.getOrDefault(next, Set.of()));
      }
    }
    return found;
  }

  /**
   * Whether a simple type name can refer to the same declaration in the files {@code one} and
   * {@code other}. A source tree can declare several types with the same simple name.
   */
  boolean isSame(String type, String one, String other) {
    Set<String> declarations = files.getOrDefault(type, Set.of());
    return declarations.size() < 2
        || !Collections.disjoint(meant(type, declarations, one), meant(type, declarations, other));
  }

  private List<String> meant(String type, Set<String> declarations, String path) {
    List<String> imported =
        imports.getOrDefault(path, Set.of()).stream()
            .filter(name -> name.endsWith("." + type))
            .map(name -> name.replace('.', '/') + ".java")
            .flatMap(file -> declarations.stream().filter(each -> each.endsWith(file)))
            .toList();
    return Paths.closest(imported.isEmpty() ? declarations : imported, each -> each, path);
  }
}
