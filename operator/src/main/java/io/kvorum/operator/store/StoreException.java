package io.kvorum.operator.store;

import io.kvorum.node.client.ErrorType;

/// A call to a member was rejected or got no response.
public final class StoreException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final ErrorType type;

  StoreException(String operation, MemberEndpoint endpoint, ErrorType type, String why) {
    super("%s at %s:%d: %s".formatted(operation, endpoint.address(), endpoint.port(), why));
    this.type = type;
  }

  public ErrorType type() {
    return type;
  }
}
