package io.kvorum.node.proxy.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/// Rewrites the messages of one forwarded call.
interface MessageRewriter {

  /// Leaves all messages unchanged.
  MessageRewriter NONE = new MessageRewriter() {};

  /// Rewrites a request for the member.
  ///
  /// @throws InvalidProtocolBufferException if it is malformed
  default RawMessage request(RawMessage request) throws InvalidProtocolBufferException {
    return request;
  }

  /// Returns a cached response, or null if a member must be asked. Called after [#request].
  default @Nullable RawMessage answer() {
    return null;
  }

  /// Whether the request may change keys. Its response must then come whole: the cache needs it,
  /// and a client repeats a call whose chunks break off. Called after [#request].
  default boolean mayWrite() {
    return false;
  }

  /// Rewrites a member's response for the client.
  default RawMessage response(RawMessage response) throws InvalidProtocolBufferException {
    return response;
  }
}
