package io.kvorum.node.ctl.command;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.flags.FlagValues;
import java.util.List;

/// What the words of a command line mean.
///
/// `beforeDash` is how many arguments stand before `--`; all when there is none.
public record ParsedCommand(
    Subcommand command, FlagValues flags, List<ByteString> arguments, int beforeDash) {

  public ParsedCommand {
    arguments = List.copyOf(arguments);
  }
}
