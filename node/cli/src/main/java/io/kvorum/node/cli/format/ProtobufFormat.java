package io.kvorum.node.cli.format;

import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;

/// The `protobuf` format: the serialized response.
record ProtobufFormat(ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout result) throws ClientFailure, ConsoleOutput.Closed {
    if (!(result instanceof Printout.Response single)) {
      throw OutputFormat.unsupported("protobuf");
    }
    try {
      single.response().writeTo(output.stream());
    } catch (IOException e) {
      throw new ConsoleOutput.Closed(e);
    }
  }
}
