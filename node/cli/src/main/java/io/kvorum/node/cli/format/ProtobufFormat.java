package io.kvorum.node.cli.format;

import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;

/// The `protobuf` format: the serialized response.
record ProtobufFormat(ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout result) throws ClientFailure, ConsoleOutput.Closed {
    if (!(result instanceof Printout.Response single)) {
      throw OutputFormat.unsupported("protobuf");
    }
    output.bytes(single.response().toByteString());
  }
}
