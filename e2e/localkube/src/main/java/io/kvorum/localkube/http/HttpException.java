package io.kvorum.localkube.http;

/// A malformed HTTP request. The server responds with this status and closes the connection.
final class HttpException extends Exception {

  private final int code;

  HttpException(int code, String message) {
    super(message);
    this.code = code;
  }

  int code() {
    return code;
  }
}
