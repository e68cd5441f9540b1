package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.core.JacksonException;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/// Recognizes API errors that a retry would not fix: a quota, a policy, an unknown field, a missing
/// permission, or an admission webhook that is down.
public final class ApiRejection {

  private static final int TOO_MANY_REQUESTS = 429;

  /// Status codes that do not mean the object is invalid: the error is transient, or the object has
  /// changed.
  private static final Set<Integer> TRANSIENT_CODES =
      Set.of(
          HttpURLConnection.HTTP_UNAUTHORIZED,
          HttpURLConnection.HTTP_NOT_FOUND,
          HttpURLConnection.HTTP_CONFLICT,
          HttpURLConnection.HTTP_GONE,
          TOO_MANY_REQUESTS,
          HttpURLConnection.HTTP_UNAVAILABLE,
          HttpURLConnection.HTTP_GATEWAY_TIMEOUT);

  private ApiRejection() {}

  /// The message of the rejection; empty if the error is transient.
  public static Optional<String> messageOf(KubernetesClientException e) {
    return e.getCode() < HttpURLConnection.HTTP_BAD_REQUEST || TRANSIENT_CODES.contains(e.getCode())
        ? Optional.empty()
        : Optional.of(message(e));
  }

  /// Whether the API server was away: it refused or broke the connection, or it is starting. That
  /// says nothing about the request. A timeout does not count, because a slow webhook causes one.
  public static boolean isOutage(Throwable error) {
    List<Throwable> causes = Stream.iterate(error, Objects::nonNull, Throwable::getCause).toList();
    return causes.stream().anyMatch(KubernetesClientException.class::isInstance)
        && causes.stream().anyMatch(IOException.class::isInstance)
        && causes.stream()
            .noneMatch(cause ->
                cause instanceof InterruptedIOException
                    || cause instanceof TimeoutException
                    || cause instanceof JacksonException);
  }

  /// The API server's error message, without the request URL.
  public static String message(KubernetesClientException e) {
    String message = e.getStatus() == null ? null : e.getStatus().getMessage();
    return message == null ? "HTTP " + e.getCode() : message;
  }
}
