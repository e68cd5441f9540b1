package io.kvorum.node.transport.port;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import java.io.Serial;

/// Rejects requests whose headers are ambiguous about where the body ends, as Go's servers do. This
/// prevents request smuggling behind a proxy.
final class StrictFraming extends DefaultHttpHeaders {

  static final HttpHeadersFactory FACTORY =
      new HttpHeadersFactory() {
        @Override
        public HttpHeaders newHeaders() {
          return new StrictFraming();
        }

        @Override
        public HttpHeaders newEmptyHeaders() {
          return new StrictFraming();
        }
      };

  /// A transfer encoding other than plain `chunked`.
  static final class UnsupportedCoding extends IllegalArgumentException {
    @Serial private static final long serialVersionUID = 1;

    UnsupportedCoding() {
      super("unsupported transfer encoding");
    }
  }

  @Override
  public HttpHeaders add(CharSequence name, Object value) {
    boolean repeated = contains(name);
    if (HttpHeaderNames.TRANSFER_ENCODING.contentEqualsIgnoreCase(name)
        && (repeated || !HttpHeaderValues.CHUNKED.contentEqualsIgnoreCase(value.toString()))) {
      throw new UnsupportedCoding();
    }
    if (HttpHeaderNames.CONTENT_LENGTH.contentEqualsIgnoreCase(name) && repeated) {
      if (!value.toString().equals(get(name))) {
        throw new IllegalArgumentException("conflicting Content-Length headers");
      }
      return this;
    }
    return super.add(name, value);
  }
}
