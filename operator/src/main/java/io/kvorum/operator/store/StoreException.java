package io.kvorum.operator.store;

/// A call to a member was rejected or got no response.
public final class StoreException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  StoreException(String operation, MemberEndpoint endpoint, String why) {
    super("%s at %s:%d: %s".formatted(operation, endpoint.address(), endpoint.port(), why));
  }
}
