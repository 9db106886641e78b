package org.outboxconnect.client.consumer.internal;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Set;

/**
 * Reads the HTTP status code from the exceptions of common HTTP clients. It uses reflection, so
 * that this library does not depend on those clients.
 */
final class HttpStatuses {

  /** Too Many Requests, Bad Gateway, Service Unavailable and Gateway Timeout. */
  private static final Set<Object> UNAVAILABLE = Set.of(429, 502, 503, 504);

  /**
   * Maps the name of an HTTP client's exception class to the getters that lead to the status code.
   * The getters are separated by spaces, and each is called on the result of the previous getter.
   */
  private static final Map<String, String> GETTERS =
      Map.ofEntries(
          Map.entry(
              "org.springframework.web.client.RestClientResponseException", "getStatusCode value"),
          Map.entry(
              "org.springframework.web.reactive.function.client.WebClientResponseException",
              "getStatusCode value"),
          Map.entry("feign.FeignException", "status"),
          Map.entry("retrofit2.HttpException", "code"),
          Map.entry("jakarta.ws.rs.WebApplicationException", "getResponse getStatus"),
          Map.entry("javax.ws.rs.WebApplicationException", "getResponse getStatus"),
          Map.entry("io.micronaut.http.client.exceptions.HttpClientResponseException", "code"),
          Map.entry("org.apache.hc.client5.http.HttpResponseException", "getStatusCode"),
          Map.entry("org.apache.http.client.HttpResponseException", "getStatusCode"),
          Map.entry("com.google.api.client.http.HttpResponseException", "getStatusCode"),
          Map.entry("software.amazon.awssdk.core.exception.SdkServiceException", "statusCode"),
          Map.entry(
              "io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException",
              "getStatus"));

  private HttpStatuses() {}

  /**
   * Whether this exception carries one of the statuses in {@link #UNAVAILABLE}. Those statuses
   * indicate a problem of the server, not of the request.
   */
  static boolean isUnavailable(Throwable failure) {
    for (Class<?> type = failure.getClass(); type != null; type = type.getSuperclass()) {
      String getters = GETTERS.get(type.getName());
      if (getters != null) {
        return hasUnavailableStatus(failure, type, getters);
      }
    }
    return false;
  }

  /**
   * Calls the getters in turn, and returns whether the resulting status is in {@link #UNAVAILABLE}.
   * The first getter is looked up in {@code base}, and each further getter in the return type of
   * the previous one. The objects' runtime classes are not used, because they may not be public.
   */
  private static boolean hasUnavailableStatus(Object failure, Class<?> base, String getters) {
    Object value = failure;
    Class<?> type = base;
    try {
      for (String name : getters.split(" ", -1)) {
        Method getter = type.getMethod(name);
        value = getter.invoke(value);
        type = getter.getReturnType();
        if (value == null) {
          return false;
        }
      }
      return UNAVAILABLE.contains(value);
    } catch (ReflectiveOperationException otherVersion) {
      return false;
    }
  }
}
