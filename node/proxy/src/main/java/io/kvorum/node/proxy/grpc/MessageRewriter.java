package io.kvorum.node.proxy.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/// Rewrites the messages of one forwarded call.
interface MessageRewriter {

  /// The messages go as they come.
  MessageRewriter NONE = new MessageRewriter() {};

  /// The request as the members are to see it.
  ///
  /// @throws InvalidProtocolBufferException when it is none
  default RawMessage request(RawMessage request) throws InvalidProtocolBufferException {
    return request;
  }

  /// The answer that the proxy has itself, and no member is asked for; null: it has none. Called
  /// after [#request], with what that was given.
  default @Nullable RawMessage answer() {
    return null;
  }

  /// A member's answer as the client is to see it.
  default RawMessage response(RawMessage response) throws InvalidProtocolBufferException {
    return response;
  }
}
