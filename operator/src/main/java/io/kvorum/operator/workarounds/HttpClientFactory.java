package io.kvorum.operator.workarounds;

import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import okhttp3.ConnectionPool;
import okhttp3.Interceptor;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.BufferedSink;
import org.jspecify.annotations.Nullable;

/// Keeps OkHttp from repeating a write whose answer was lost. An object with a generated name would
/// be created twice. It also keeps enough connections open.
public final class HttpClientFactory extends OkHttpClientFactory {

  /// Each call in flight has a connection. With OkHttp's five, busy passes would close them all the
  /// time, and spend a fifth of their CPU time on TLS handshakes.
  private static final int MAX_IDLE_CONNECTIONS = 32;

  /// Load balancers drop idle connections after a few minutes, some without notice.
  private static final int IDLE_SECONDS = 50;

  private final List<Interceptor> interceptors;

  /// @param interceptors see each request first
  public HttpClientFactory(Interceptor... interceptors) {
    this.interceptors = List.of(interceptors);
  }

  @Override
  protected void additionalConfig(OkHttpClient.Builder builder) {
    interceptors.forEach(builder::addInterceptor);
    builder.connectionPool(
        new ConnectionPool(MAX_IDLE_CONNECTIONS, IDLE_SECONDS, TimeUnit.SECONDS));
    builder.addInterceptor(chain -> {
      Request request = chain.request();
      RequestBody body = request.body();
      return chain.proceed(
          body == null
              ? request
              : request.newBuilder().method(request.method(), oneShot(body)).build());
    });
  }

  private static RequestBody oneShot(RequestBody body) {
    return new RequestBody() {
      @Override
      public boolean isOneShot() {
        return true;
      }

      @Override
      public @Nullable MediaType contentType() {
        return body.contentType();
      }

      @Override
      public long contentLength() throws IOException {
        return body.contentLength();
      }

      @Override
      public void writeTo(BufferedSink sink) throws IOException {
        body.writeTo(sink);
      }
    };
  }
}
