package io.kvorum.node.cli.command;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.flags.FlagValues;
import java.util.List;

/// A parsed command line.
///
/// `beforeDash` is the number of arguments before `--`, or of all arguments if there is no `--`.
public record ParsedCommand(
    Subcommand command, FlagValues flags, List<ByteString> arguments, int beforeDash) {

  public ParsedCommand {
    arguments = List.copyOf(arguments);
  }

  public List<ByteString> argumentsBeforeDash() {
    return arguments.subList(0, beforeDash);
  }

  public List<ByteString> argumentsAfterDash() {
    return arguments.subList(beforeDash, arguments.size());
  }
}
