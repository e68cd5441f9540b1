package io.kvorum.node.ctl.command;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.console.Console;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.ctl.format.FieldsFormat;
import io.kvorum.node.ctl.format.OutputFormat;
import io.kvorum.node.ctl.format.Printout;
import io.kvorum.node.ctl.format.SimpleFormat;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One run of a command: its settings, flags and arguments, and what it opens on demand.
public final class Invocation implements AutoCloseable {

  private final CtlConfig settings;
  private final ParsedCommand line;
  private final Console console;
  private final OutputFormat format;
  private @Nullable Client client;

  public Invocation(CtlConfig settings, ParsedCommand line, Console console) {
    this.settings = settings;
    this.line = line;
    this.console = console;
    this.format = OutputFormat.of(settings.writeOut(), settings.hex(), console.output());
  }

  public CtlConfig settings() {
    return settings;
  }

  public FlagValues flags() {
    return line.flags();
  }

  public List<ByteString> arguments() {
    return line.arguments();
  }

  /// The arguments before `--`, all when there is none.
  public List<ByteString> argumentsBeforeDash() {
    return line.arguments().subList(0, line.beforeDash());
  }

  /// The arguments behind `--`.
  public List<ByteString> argumentsBehindDash() {
    return line.arguments().subList(line.beforeDash(), line.arguments().size());
  }

  /// An argument as text.
  public String argument(int index) {
    return line.arguments().get(index).toStringUtf8();
  }

  public Console console() {
    return console;
  }

  /// The connection to the store, opened when first asked for.
  public Client client() throws CtlFailure, ConsoleOutput.Closed {
    if (client == null) {
      client = Client.open(settings, console);
    }
    return client;
  }

  /// Prints an answer in the chosen format.
  public void print(Printout answer) throws CtlFailure, ConsoleOutput.Closed {
    format.print(answer);
  }

  /// Whether answers are printed in the plain format, which some commands add lines to.
  public boolean plain() {
    return format instanceof SimpleFormat;
  }

  public boolean asFields() {
    return format instanceof FieldsFormat;
  }

  /// A lease's id from an argument or flag, in hexadecimal.
  public static long leaseId(String text, String what) throws CtlFailure {
    return switch (GoText.integer(text, 16)) {
      case GoText.Parsed.Value value -> value.number();
      case GoText.Parsed.Wrong wrong ->
          throw CtlFailure.badArguments(
              "bad lease ID " + what + "(" + wrong.why() + "), expecting ID in Hex");
    };
  }

  /// All arguments as text, for messages.
  public List<String> argumentTexts() {
    var texts = new ArrayList<String>();
    line.arguments().forEach(argument -> texts.add(argument.toStringUtf8()));
    return texts;
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
  }
}
