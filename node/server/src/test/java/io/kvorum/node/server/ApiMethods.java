package io.kvorum.node.server;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.node.transport.rpc.Methods;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// The methods that clients can call, for tests that try every one.
public final class ApiMethods {

  private ApiMethods() {}

  public static List<MethodDescriptor<?, ?>> all() {
    var methods = new ArrayList<MethodDescriptor<?, ?>>();
    Methods.services().forEach(service -> methods.addAll(service.getMethods()));
    return methods;
  }

  /// Returns the method's request with no field set.
  public static Message emptyRequest(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    return (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
  }
}
