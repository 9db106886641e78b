package org.outboxconnect.scan.internal;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Recognizes the calls and annotations of libraries that publish messages, write to databases or
 * begin transactions. The scanner of {@code outboxctl scan} uses these rules to find dual writes in
 * an application's source code.
 *
 * <p>Many rules depend on the name or type of a call's <i>receiver</i>, which is {@code orders} in
 * the call {@code orders.save(order)}.
 */
final class Apis {

  static final String SQL_WRITE = "<sql>";
  static final String ASSIGNMENT = "<assignment>";
  static final String CONSTRUCTOR = "new";

  private static final Pattern BROKER =
      words(
          ".*(kafka|rabbit|amqp|jms|sqs|sns|pulsar|rocketmq|pub_?sub|nats|jetstream|servicebus|eventbridge"
              + "|kinesis|broker|stream_?bridge|producer).*|(mutiny)?emitter|(message)?channel|clientproxy|i?(topic|queue)client");
  private static final Pattern SEND =
      words("(a?sync|convertAnd|basic_?)?(send|publish|produce|emit).*|put_?(events|records?)");
  private static final Pattern ALWAYS_SEND =
      words(
          "basic_?publish|publish(WithContext|Msg)?|send_and_wait|sendToQueue|WriteMessages|produce(Sync)?");
  private static final Pattern NOT_A_BROKER =
      words(".*(mail|sms|socket|ssee|simpMess|applicationEvent|applicationContext|eventEmitter).*");

  private static final Pattern STORE =
      words(
          ".*(repo|repository|dao|collection|entity_?manager|jdbc.*|r2dbc.*|mongo.*|dsl(context)?|prisma|knex"
              + "|db|database|model|statement|session)|em|tx|trx|objects|query|crud");
  private static final Pattern STORE_PARENT =
      words(".*repository|BaseMapper|IService|ServiceImpl|Panache.*");
  private static final Pattern WRITE =
      words(
          "(batch|bulk_?|lambda|execute(Large)?)?(save|insert|update|upsert|delete|remove|persist|merge|create(?!.*(query|statement|session|builder))|add|put|destroy|increment|decrement|batch).*");
  private static final Pattern ALWAYS_WRITE =
      words(
          "save(All|AndFlush)?|persist|(insert|update|delete|replace)_?(one|many)|(insert|update|delete)(By.*|Selective)"
              + "|find_?(one|by_?id)_?and_?(update|delete|replace).*|(get|update)_or_create|bulk_?(create|update|write)");
  private static final Pattern MAPPER_WRITE =
      words("(insert|delete|update(?!.*(from|entity|dto))).*");
  private static final Pattern NOT_A_STORE =
      words(
          ".*(consumer|producer|kafka|reader|redis|cache|http|elasticsearch).*|.*(image|file)s?(utils?|storage|system)?"
              + "|(jms|queue|topic|amqp|stomp|websocket|client)_?session|jmscontext");
  private static final Pattern SESSION = words(".*session");

  private static final Pattern MAY_WRITE =
      words(
          "(save|insert|update|upsert|delete|remove|persist|merge|store|write|flush|exec|mark|batch|bulk).*|create.*");
  private static final Pattern NEVER_STORED =
      words(
          "_?(log|logger|logging|console|out|err|mdc|span)|.*(counter|timer|meter|metrics?|registry|latch|future|builder|headers)"
              + "|atomic.*|(array|linked|hash|tree)*(list|map|set)|objects|optional|collections|string.*");
  private static final Pattern QUERY =
      Pattern.compile(
          "new|_?(get|find|is|has|count|exists)(?!.*(?i:or_?(create|add|new|init)|and_?(set|inc)))([A-Z_].*)?");
  private static final Pattern ONLY_READS =
      words(
          "(get|find|is|has|to|from|of|count|exists|read|load|fetch|select|query|list|validate|require|assert|log)((?-i)[A-Z_].*)?"
              + "|for_?each.*|if_?present.*|or_?else.*|map|flatMap|filter|stream|peek|close|join|sleep|print.*|when.*|then.*|addCallback|subscribe|new|build"
              + "|equals.*|compare.*|contains.*|(starts|ends)With|matches|cast|(int|long|double)Value|writeValueAs.*|interrupt"
              + "|create.*(query|builder)|set(Parameter|Hint|MaxResults|FirstResult|FetchSize)"
              + "|if|for|while|when|try|else|return|catch");

  private static final Pattern SQL =
      Pattern.compile(
          "(?i)\\b(?:(?:insert\\s+into|delete\\s+from)\\s+([\\w.\"]+)|update\\s+([\\w.\"]+)(?:\\s+\\w+)?\\s+set\\b|(\\w*outbox\\w*_(?:write|append|emit))\\s*\\()");
  private static final Pattern TRANSACTION =
      words(
          "\\$?(in|with|use|run_?in|new_?suspended)?_?transaction(al|Result)?|atomic|(execute(WithoutResult)?)");
  private static final Pattern AFTER_COMMIT = words("(run_?)?(after|on)_?(commit|completion)");
  private static final Pattern LISTENER =
      Pattern.compile(
          "@[\\w.]*(EventListener|ApplicationModuleListener|Observes(Async)?|Subscribe)\\b");
  private static final Pattern OUTBOX = words(".*outbox.*");

  private Apis() {}

  private static Pattern words(String regex) {
    return Pattern.compile(regex, Pattern.CASE_INSENSITIVE);
  }

  private static boolean is(Pattern pattern, String text) {
    return pattern.matcher(text).matches();
  }

  private static boolean receiverIs(Pattern pattern, Call call) {
    return is(pattern, call.type()) || is(pattern, call.receiver());
  }

  /**
   * Whether a call into a library sends a message. The method's name must suggest a send, and the
   * receiver must be named like the client of a message broker. In Java, the name of the receiver's
   * type is used if the type is known. In the other languages, some method names, such as {@code
   * basic_publish}, count as a send even if the receiver is not named like such a client.
   */
  static boolean publishes(Call call, Language language) {
    if (call.receiver().isEmpty() || receiverIs(NOT_A_BROKER, call) || isOutbox(call)) {
      return false;
    }
    if (language == Language.JAVA) {
      return is(SEND, call.name())
          && is(BROKER, call.type().isEmpty() ? call.receiver() : call.type());
    }
    return is(ALWAYS_SEND, call.name())
        || (is(SEND, call.name())
            && receiverIs(BROKER, call)
            && !call.receiver().equals("emitter"));
  }

  /**
   * Whether a call changes data, judging by the names of its method and its receiver. If the
   * scanned source contains the body of the called function, the scanner normally examines that
   * body instead of relying on the names. The methods of a repository class are always judged by
   * name, because their writes are often hidden in a driver or an ORM.
   *
   * @param libraryTypes the types from libraries that the receiver is or extends. A type counts as
   *     a library type if the scanned source does not declare it.
   */
  static boolean writes(Call call, Language language, List<String> libraryTypes, boolean hasBody) {
    if (call.name().equals(SQL_WRITE)) {
      return true;
    }
    // Rule out receivers that are not databases, such as caches and HTTP clients. Also rule out the
    // "create..." methods of a session object, such as a JMS or Hibernate Session. They create a
    // producer, a message or a query, and do not store data.
    if (receiverIs(NOT_A_STORE, call)
        || libraryTypes.stream().anyMatch(type -> is(NOT_A_STORE, type))
        || (call.name().startsWith("create") && receiverIs(SESSION, call))) {
      return false;
    }
    if (is(WRITE, call.name())
        && (receiverIs(STORE, call)
            || libraryTypes.stream().anyMatch(type -> is(STORE_PARENT, type)))) {
      return true;
    }
    boolean activeRecord =
        language != Language.JAVA && call.receiver().matches("(?!Object$)[A-Z].*");
    return !hasBody
        && !call.receiver().isEmpty()
        && (is(ALWAYS_WRITE, call.name())
            || call.name().equalsIgnoreCase("commit")
            || (call.type().endsWith("Mapper") && is(MAPPER_WRITE, call.name()))
            || (activeRecord && call.name().matches("create|update|destroy|upsert")));
  }

  /**
   * Whether a call may change data in a transaction. The scanner uses this guess when the scanned
   * source does not contain the body of the called method. An ORM stores changed entities at the
   * commit, so even a setter may change data. The guess therefore includes any call that is made
   * only for its effect on an object.
   */
  static boolean mayChange(Call call) {
    if (receiverIs(NEVER_STORED, call)
        || (isBroker(call) && !receiverIs(STORE, call))
        || scopeOf(call.type() + call.receiver(), call.name(), Scope.PLAIN) != Scope.PLAIN) {
      return false;
    }
    boolean isMapper = call.type().endsWith("Mapper") && !call.type().contains("Object");
    return !is(ONLY_READS, call.name())
        && (is(MAY_WRITE, call.name()) || call.command() || isMapper || receiverIs(STORE, call));
  }

  /**
   * Whether the method's name, such as {@code findOrder}, suggests that the call changes no stored
   * data.
   */
  static boolean isQuery(Call call) {
    return is(QUERY, call.name());
  }

  /**
   * Whether the name or type of the call's receiver suggests a client of a message broker, such as
   * {@code KafkaTemplate}.
   */
  static boolean isBroker(Call call) {
    return receiverIs(BROKER, call);
  }

  /** Whether the call raises its first argument as an in-process event of Spring, CDI or Guava. */
  static boolean raisesEvent(Call call) {
    return switch (call.name()) {
      case "publishEvent", "registerEvent", "andEvent" -> !isBroker(call);
      case "fire", "fireAsync" -> call.type().equals("Event");
      case "post" -> call.type().endsWith("EventBus");
      default -> false;
    };
  }

  /**
   * Whether a routine (a method or function) listens to in-process events, judging by its name, its
   * annotations and the annotations of its parameters.
   */
  static boolean listens(String annotations, String name) {
    return LISTENER.matcher(annotations).find() || name.equals("onApplicationEvent");
  }

  static boolean isEntryPoint(String annotations) {
    return annotations.matches(
        "(?s).*@(\\w+Mapping|Scheduled|(Kafka|Rabbit|Jms|Sqs)(Listener|Handler)|Incoming|POST|PUT|DELETE)\\b.*");
  }

  /**
   * Whether a declared type is missing, or is too general to identify an event's class, as {@code
   * Object} and type variables are.
   */
  static boolean isAnyType(String type) {
    return type.matches("|Object|Any|Serializable|ApplicationEvent|[A-Z]");
  }

  /**
   * Returns the topic argument of a send that our Spring Boot starter can redirect to the outbox,
   * such as {@code KafkaTemplate.send}. The starter redirects such a send if its topic is listed in
   * {@code outbox.kafka.topics}. For any other call, the result is {@link Argument#UNKNOWN}.
   */
  static Argument topicOf(Call call) {
    return call.name().equals("send")
            && (call.type() + call.receiver())
                .matches("(?i).*(Kafka(Template|Operations)|StreamBridge).*")
            && !call.type().startsWith("Reactive")
        ? call.argument(0)
        : Argument.UNKNOWN;
  }

  static boolean writesOutbox(Call call) {
    return isOutbox(call)
        && call.name().matches("(?i)<sql>|(append|publish|emit|save|insert|persist|create|add).*")
        && !call.receiver().isEmpty()
        && !call.type().equals("OutboxEvent");
  }

  /** Whether the call gives an event to our own writer. */
  static boolean appendsEvent(Call call) {
    return call.type().matches("(Reactive)?Outbox(Writer)?") && writesOutbox(call);
  }

  static boolean isOutbox(Call call) {
    return receiverIs(OUTBOX, call) || is(OUTBOX, call.name());
  }

  static boolean isOutbox(Routine routine) {
    String file = routine.path.substring(routine.path.lastIndexOf('/') + 1);
    return is(OUTBOX, routine.owner) || is(OUTBOX, routine.name) || is(OUTBOX, file);
  }

  /**
   * Returns the name of the table that SQL text changes, or of the outbox write function that the
   * text calls. The result is empty if the text does neither.
   */
  static Optional<String> writtenTable(String text) {
    Matcher sql = SQL.matcher(text);
    return sql.find()
        ? Stream.of(1, 2, 3).map(sql::group).filter(Objects::nonNull).findFirst()
        : Optional.empty();
  }

  /**
   * Derives a scope, such as "in a transaction" or "after the commit", from the names of a method
   * and its receiver. The scope applies to the callbacks that are passed to the method. If the
   * method is itself a transaction hook, such as {@code afterCommit}, the scope applies to its
   * body. If the names imply no scope, the result is {@code outer}, the scope of the surrounding
   * code.
   */
  static Scope scopeOf(String receiver, String name, Scope outer) {
    String owner = receiver.toLowerCase(Locale.ROOT);
    if (is(AFTER_COMMIT, name)) {
      return Scope.AFTER_COMMIT;
    }
    if (Threads.handsOver(receiver, name)) {
      return outer.enter(Scope.ASYNC);
    }
    boolean transaction =
        is(TRANSACTION, name)
            && !is(BROKER, receiver)
            && (!name.startsWith("execute") || owner.matches(".*(transaction|tx).*"));
    return transaction ? outer.enter(Scope.TRANSACTION) : outer;
  }

  /**
   * Returns the {@link Scope} in which a routine runs according to its annotations or decorators.
   * If they do not determine a scope, the result is {@code outer}.
   */
  static Scope scopeOfAnnotations(String text, Scope outer) {
    if (text.matches(
            "(?s).*@\\S*(TransactionalEventListener|ApplicationModuleListener|AfterCommit).*")
        || text.contains("AFTER_SUCCESS")) {
      return text.contains("BEFORE_COMMIT") ? Scope.TRANSACTION : Scope.AFTER_COMMIT;
    }
    boolean isAsync = outer.isAsync() || text.matches("(?s).*@\\S*Async(hronous)?\\b.*");
    Scope thread = isAsync ? Scope.ASYNC : Scope.PLAIN;
    if (text.matches("(?s).*@\\S*(Transactional|atomic|Stateless)\\b.*")) {
      boolean noWrites =
          text.matches(
              "(?s).*Transactional *\\([^)]*(readOnly *= *true|SUPPORTS|NOT_SUPPORTED|NEVER|[kK]afka).*");
      return noWrites ? thread : thread.enter(Scope.TRANSACTION);
    }
    return isAsync ? thread.enter(outer) : outer;
  }

  /**
   * Whether the call attaches a callback to a future, as {@code whenComplete} does. Such a callback
   * runs at once if the future is already complete.
   */
  static boolean isCallback(Call call) {
    return call.name().matches("whenComplete|then(Accept|Apply|Run|Compose)");
  }
}
