package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;

/**
 * Holds the routines (methods and functions) of a scanned source tree, and determines which of them
 * a call may reach.
 */
final class Program {

  private final List<Routine> routines = new ArrayList<>();
  private final List<Routine> listeners = new ArrayList<>();
  private final Map<String, List<Routine>> byName = new HashMap<>();
  private final Types types = new Types();
  private final Settings settings = new Settings();

  void add(Routine routine) {
    routines.add(routine);
    byName.computeIfAbsent(routine.name, name -> new ArrayList<>()).add(routine);
    if (!routine.events.isEmpty()) {
      listeners.add(routine);
    }
  }

  List<Routine> routines() {
    return routines;
  }

  List<Routine> listeners() {
    return listeners;
  }

  Types types() {
    return types;
  }

  Settings settings() {
    return settings;
  }

  /**
   * Returns the routines of the scanned source that a call may run. Routines that make no calls,
   * such as abstract methods, are left out. The result is empty for a call into a library.
   */
  List<Routine> targets(Routine caller, Call call) {
    List<Routine> fitting =
        declarations(caller, call).filter(each -> !each.calls.isEmpty()).toList();
    return caller.language == Language.JAVA
        ? fitting
        : Paths.closest(fitting, each -> each.path, caller.path);
  }

  /**
   * Returns the library types among the receiver's type and its supertypes. The receiver is the
   * object on which the method is called. A type counts as a library type if the scanned source
   * does not declare it.
   */
  List<String> libraryTypes(Routine caller, Call call) {
    return types.withAncestors(receiverType(caller, call)).stream()
        .filter(type -> !types.declares(type))
        .toList();
  }

  /**
   * Returns the name of an argument's type. The result is empty if the type is unknown, or is as
   * general as {@code Object}.
   */
  String typeOf(Routine caller, Argument argument) {
    Call source = argument.source();
    String type =
        source == null
            ? argument.type()
            : declarations(caller, source)
                .map(each -> each.returns)
                .findFirst()
                .orElse(argument.type());
    return Apis.isAnyType(type) ? "" : type;
  }

  private String receiverType(Routine caller, Call call) {
    return call.receiver().isEmpty() ? caller.owner : call.type();
  }

  List<Routine> named(String name) {
    return byName.getOrDefault(name, List.of());
  }

  Stream<Routine> declarations(Routine caller, Call call) {
    return named(call.name()).stream()
        .filter(each -> each.language == caller.language)
        .filter(each -> each != caller || call.receiver().isEmpty())
        .filter(each ->
            caller.language == Language.JAVA
                ? fitsInJava(caller, call, each)
                : fitsByName(caller, call, each));
  }

  private boolean fitsInJava(Routine caller, Call call, Routine target) {
    String type = receiverType(caller, call);
    boolean fitsReceiver;
    if (type.isEmpty()) {
      fitsReceiver =
          resembles(target.owner, call.receiver())
              && types.isSame(target.owner, target.path, caller.path);
    } else if (call.name().equals(Apis.CONSTRUCTOR)) {
      fitsReceiver = type.equals(target.owner) && types.isSame(type, target.path, caller.path);
    } else {
      fitsReceiver =
          (call.receiver().isEmpty() && target.path.equals(caller.path))
              || (types.isRelated(type, target.owner)
                  && types.isSame(
                      types.isSubtype(type, target.owner) ? target.owner : type,
                      target.path,
                      caller.path));
    }
    return fitsReceiver && fitsArguments(call, target);
  }

  /**
   * Whether the call's arguments can match the target's parameters. This rules out the overloads
   * that the call cannot refer to.
   */
  private boolean fitsArguments(Call call, Routine target) {
    List<String> parameters = target.parameters;
    List<Argument> arguments = call.arguments();
    return parameters == null
        || arguments == null
        || (parameters.size() == arguments.size()
            && IntStream.range(0, parameters.size())
                .allMatch(i -> mayPass(arguments.get(i), parameters.get(i))));
  }

  private boolean mayPass(Argument argument, String parameter) {
    return argument.source() != null
        || !types.declares(argument.type())
        || !types.declares(parameter)
        || types.isRelated(argument.type(), parameter);
  }

  /**
   * Whether a call may reach a routine of the same name. This method is used for languages other
   * than Java, in which the scanner cannot rely on knowing the types. The matching name alone is
   * not enough. If the call has a receiver, the receiver's name or type must resemble the name of
   * the routine's class or file. If the call has no receiver, the routine must be visible to the
   * caller, for example because it is in the same file or is imported.
   */
  private boolean fitsByName(Routine caller, Call call, Routine target) {
    if (call.receiver().isEmpty()) {
      boolean samePackage =
          caller.language.sharesPackage()
              && Paths.directory(caller.path).equals(Paths.directory(target.path));
      return target.path.equals(caller.path)
          || (target.owner.isEmpty() && (samePackage || importsModule(caller, target)))
          || (!target.owner.isEmpty() && types.isSubtype(caller.owner, target.owner));
    }
    return resembles(target.owner, call.type())
        || resembles(target.owner, call.receiver())
        || (target.owner.isEmpty() && resembles(target.path, call.receiver()));
  }

  /** Whether the caller's file imports the target's file or the target's directory. */
  private boolean importsModule(Routine caller, Routine target) {
    List<String> parts = List.of(target.path.split("/", -1));
    return parts.subList(Math.max(0, parts.size() - 2), parts.size()).stream()
        .anyMatch(part -> types.imports(caller.path, part.replaceFirst("\\..*", "")));
  }

  private static boolean resembles(String owner, String name) {
    return name.length() > 3 && plain(owner).contains(plain(name));
  }

  private static String plain(String name) {
    return name.toLowerCase(Locale.ROOT).replace("_", "").replace("-", "");
  }
}
