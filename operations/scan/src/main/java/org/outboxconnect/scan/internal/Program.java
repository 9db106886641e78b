package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.outboxconnect.scan.internal.Routine.Call;

/** The routines of a source tree, and which of them a call may reach. */
final class Program {

  /** Names that many types have, so that only the receiver can tell which one is meant. */
  private static final Pattern COMMON =
      Pattern.compile(
          "(?i)get|set|add|put|run|call|apply|accept|handle|execute|process|send|publish|emit|save|create|update"
              + "|delete|remove|start|stop|close|build|write|next|json|status|log|info|error|commit|connect");

  private final List<Routine> routines = new ArrayList<>();
  private final Map<String, List<Routine>> byName = new HashMap<>();
  private final Map<String, Set<String>> supertypes = new HashMap<>();

  void add(Routine routine) {
    routines.add(routine);
    byName.computeIfAbsent(routine.name, name -> new ArrayList<>()).add(routine);
  }

  void addType(String name, List<String> parents) {
    supertypes.computeIfAbsent(name, any -> new HashSet<>()).addAll(parents);
  }

  /** Whether the source tree declares a Java type. */
  boolean declares(String type) {
    return supertypes.containsKey(type);
  }

  List<Routine> routines() {
    return routines;
  }

  /** The routines with a body that a call may run. Empty for a call into a library. */
  List<Routine> targets(Routine caller, Call call) {
    List<Routine> fitting =
        byName.getOrDefault(call.name(), List.of()).stream()
            .filter(each -> each.language == caller.language && !each.calls.isEmpty())
            .filter(each -> each != caller || call.receiver().isEmpty())
            .filter(each -> fits(caller, call, each))
            .toList();
    // Services in one repository repeat each other's names, so the closest directory wins.
    Map<String, Integer> closest = new HashMap<>();
    fitting.forEach(each -> closest.merge(group(each), sharedDepth(caller, each), Math::max));
    return fitting.stream()
        .filter(each -> Objects.equals(closest.get(group(each)), sharedDepth(caller, each)))
        .toList();
  }

  /** Each implementation of a Java interface counts. */
  private static String group(Routine routine) {
    return routine.language == Language.JAVA ? routine.owner : "";
  }

  private boolean fits(Routine caller, Call call, Routine target) {
    if (call.receiver().isEmpty()) {
      return caller.language == Language.JAVA
          ? target.path.equals(caller.path) || isRelated(caller.owner, target.owner)
          : target.path.equals(caller.path) || target.owner.isEmpty();
    }
    if (caller.language == Language.JAVA && !call.type().isEmpty()) {
      return isRelated(call.type(), target.owner);
    }
    return resembles(target.owner, call.type())
        || resembles(target.owner, call.receiver())
        || (target.owner.isEmpty() && resembles(target.path, call.receiver()))
        || (caller.language != Language.JAVA
            && !COMMON.matcher(call.name()).matches()
            && !Apis.isSendMethod(call.name()));
  }

  private static boolean resembles(String owner, String name) {
    return name.length() > 3 && plain(owner).contains(plain(name));
  }

  private static String plain(String name) {
    return name.toLowerCase(Locale.ROOT).replace("_", "").replace("-", "");
  }

  private boolean isRelated(String type, String other) {
    return isSubtype(type, other, new HashSet<>()) || isSubtype(other, type, new HashSet<>());
  }

  private boolean isSubtype(String type, String parent, Set<String> seen) {
    return type.equals(parent)
        || (seen.add(type)
            && supertypes.getOrDefault(type, Set.of()).stream()
                .anyMatch(each -> isSubtype(each, parent, seen)));
  }

  private static int sharedDepth(Routine one, Routine other) {
    int depth = one.path.equals(other.path) ? 1 : 0;
    for (int i = 0;
        i < Math.min(one.path.length(), other.path.length())
            && one.path.charAt(i) == other.path.charAt(i);
        i++) {
      depth += one.path.charAt(i) == '/' ? 1 : 0;
    }
    return depth;
  }
}
