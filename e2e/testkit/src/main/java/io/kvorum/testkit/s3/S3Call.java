package io.kvorum.testkit.s3;

import com.sun.net.httpserver.Headers;

/// The head of a request to an [S3Server].
///
/// @param path such as `/bucket/key`, percent-encoded
/// @param query what follows the `?`, or empty
public record S3Call(String method, String path, String query, Headers headers) {

  /// Returns whether the query has this parameter.
  public boolean has(String parameter) {
    return query.matches("(.*&)?" + parameter + "([=&].*)?");
  }

  /// Returns whether this call makes an object appear: a put, or the end of a multipart upload.
  public boolean createsObject() {
    return method.equals(has("uploadId") ? "POST" : "PUT") && namesObject();
  }

  public boolean readsObject() {
    return method.equals("GET") && namesObject();
  }

  private boolean namesObject() {
    return path.matches("/[^/]+/.+");
  }
}
