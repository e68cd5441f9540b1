package io.kvorum.node.cli.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.format.FieldsFormat;
import io.kvorum.node.cli.format.OutputFormat;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.format.SimpleFormat;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.PasswordPrompt;
import io.kvorum.node.client.Login;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.client.identity.FollowedCluster;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The context of one running command: flags, arguments, console and a lazily opened client.
public final class Invocation implements AutoCloseable {

  private final ClientConfig settings;
  private final ParsedCommand line;
  private final Console console;
  private final OutputFormat format;
  private Addressee addressee = Addressee.ANYONE;
  private @Nullable Client client;

  public Invocation(ClientConfig settings, ParsedCommand line, Console console) {
    this.settings = settings;
    this.line = line;
    this.console = console;
    this.format = OutputFormat.of(writeOut(), line.flags().on("hex"), console.output());
  }

  public ClientConfig settings() {
    return settings;
  }

  public FlagValues flags() {
    return line.flags();
  }

  public List<ByteString> arguments() {
    return line.arguments();
  }

  public ParsedCommand line() {
    return line;
  }

  /// An argument as text.
  public String argument(int index) {
    return line.arguments().get(index).toStringUtf8();
  }

  /// Fails with `message` unless there are exactly `count` arguments.
  public void requireArguments(int count, String message) throws ClientFailure {
    if (arguments().size() != count) {
      throw ClientFailure.badArguments(message);
    }
  }

  public Console console() {
    return console;
  }

  /// Keeps [#client] with one cluster. A command that outlasts its connections calls this first.
  public void followOneCluster() {
    addressee = FollowedCluster.inTurn(settings.endpoints());
  }

  /// The client, which is opened on first use.
  public Client client() throws ClientFailure, ConsoleOutput.Closed {
    if (client == null) {
      client = open(settings, addressee);
    }
    return client;
  }

  /// Opens a client that the caller closes.
  public Client open(ClientConfig config, Addressee meant)
      throws ClientFailure, ConsoleOutput.Closed {
    return Client.open(config, login(config), meant, this::warn);
  }

  /// Prompts for the password if there is none.
  public Login login(ClientConfig config) throws ClientFailure, ConsoleOutput.Closed {
    ClientConfig.Credentials given = config.credentials();
    return given.lacksPassword()
        ? new Login(given.user(), PasswordPrompt.password(console))
        : given.login();
  }

  private void warn(String warning) {
    try {
      printError(warning);
    } catch (ConsoleOutput.Closed _) {
      // The command's last flush fails too, and sets the exit code.
    }
  }

  /// See [Client#read].
  public <Q, R> R read(MethodDescriptor<Q, R> method, Q request) throws ClientFailure, IOException {
    return client().read(method, request);
  }

  /// See [Client#write].
  public <Q, R> R write(MethodDescriptor<Q, R> method, Q request)
      throws ClientFailure, IOException {
    return client().write(method, request);
  }

  /// Prints a result in the chosen format.
  public void print(Printout result) throws ClientFailure, ConsoleOutput.Closed {
    format.print(result);
  }

  /// Prints a response in the chosen format. The simple format prints `lines` instead.
  public void print(Message response, List<String> lines)
      throws ClientFailure, ConsoleOutput.Closed {
    format.print(new Printout.Text(response, lines));
  }

  public void print(Message response, String line) throws ClientFailure, ConsoleOutput.Closed {
    print(response, List.of(line));
  }

  /// Prints a line on standard output, whatever the format.
  public void println(String line) throws ConsoleOutput.Closed {
    console.output().line(line);
  }

  public void printError(String line) throws ConsoleOutput.Closed {
    console.errors().line(line);
  }

  /// The name of the output format.
  public String writeOut() {
    return line.flags().text("write-out");
  }

  /// Whether the format is `simple`, in which some commands print extra lines.
  public boolean plain() {
    return format instanceof SimpleFormat;
  }

  public boolean asFields() {
    return format instanceof FieldsFormat;
  }

  /// All arguments as text, for messages.
  public List<String> argumentTexts() {
    return arguments().stream().map(ByteString::toStringUtf8).toList();
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
  }
}
