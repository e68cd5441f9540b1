package io.kvorum.operator.kubernetes;

import java.io.IOException;
import java.net.HttpURLConnection;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.Request;
import okhttp3.Response;
import okhttp3.ResponseBody;

/// Turns a denial by an API server that is not ready into a transient error.
///
/// An API server forbids everything until it has read the roles, also `/readyz`. Such a denial
/// would stall a cluster that needs no person.
final class StartingApiServer implements Interceptor {

  private static final int MAX_DENIAL_BYTES = 1 << 20;

  /// @throws IOException if the request is forbidden, and the server is not ready
  @Override
  public Response intercept(Chain chain) throws IOException {
    Request request = chain.request();
    Response response = chain.proceed(request);
    if (response.code() != HttpURLConnection.HTTP_FORBIDDEN) {
      return response;
    }
    ResponseBody denial;
    try (response) {
      denial = response.peekBody(MAX_DENIAL_BYTES);
    }
    try (Response readiness = chain.proceed(readyz(request))) {
      if (readiness.code() == HttpURLConnection.HTTP_FORBIDDEN
          || readiness.code() >= HttpURLConnection.HTTP_INTERNAL_ERROR) {
        throw new IOException(
            "/readyz answers %d, after: %s".formatted(readiness.code(), denial.string()));
      }
    }
    return response.newBuilder().body(denial).build();
  }

  /// Has the credentials of `denied`, and no header that belongs to its body or its protocol.
  private static Request readyz(Request denied) {
    HttpUrl url = denied.url().newBuilder().encodedPath("/readyz").query(null).build();
    var request = new Request.Builder().url(url);
    denied.headers("Authorization").forEach(value -> request.addHeader("Authorization", value));
    return request.build();
  }
}
