package io.kvorum.node.ctl.v2;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// The context of one running API v2 command. Arguments are raw text, one character per byte.
record V2Invocation(
    V2CtlConfig settings, FlagValues flags, List<String> arguments, Console console) {

  V2Invocation {
    arguments = List.copyOf(arguments);
  }

  /// The first argument, which names a key.
  String key() throws ClientFailure {
    if (arguments.isEmpty()) {
      throw ClientFailure.error("key required");
    }
    return arguments.getFirst();
  }

  /// The second argument, or else all of standard input.
  String value() throws ClientFailure, IOException {
    if (arguments.size() > 1) {
      return arguments.get(1);
    }
    String read = new String(console.input().readAllBytes(), StandardCharsets.ISO_8859_1);
    if (read.isEmpty()) {
      throw ClientFailure.error("value required");
    }
    return read;
  }

  /// An argument as text.
  String text(int index) {
    return ByteString.copyFrom(arguments.get(index), StandardCharsets.ISO_8859_1).toStringUtf8();
  }

  V2Client client() throws ClientFailure, ConsoleOutput.Closed {
    return V2Client.open(settings, console);
  }

  void print(V2KeyResponse event) throws ConsoleOutput.Closed {
    event.print(settings.output(), console.output());
  }

  boolean plain() {
    return settings.output().equals("simple");
  }
}
