package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import java.io.IOException;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.BufferedSink;
import org.jspecify.annotations.Nullable;

/// Keeps OkHttp from repeating a write whose answer was lost. An object with a generated name would
/// be created twice.
final class HttpClientFactory extends OkHttpClientFactory {
  @Override
  protected void additionalConfig(OkHttpClient.Builder builder) {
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
