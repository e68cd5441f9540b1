package io.kvorum.node.ctl.v3;

import io.kvorum.node.cli.command.CommandParser;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.ParsedCommand;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.flags.ShellWords;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.LineReader;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/// `txn`: reads comparisons, success requests and failure requests from standard input.
public final class TxnCommand {

  public static final Subcommand TXN =
      Subcommand.of(
              "txn",
              "run a transaction that is read from stdin",
              TxnCommand::run,
              FlagSpec.toggle("interactive", "print a prompt before each group").withLetter('i'))
          .withDetails(
              """
              Reads three groups of lines, each ended by an empty line: the comparisons, the
              requests to run if all comparisons succeed, and the requests to run otherwise.
                comparison: TARGET("key") OP "value"
                  OP:       = != < >
                  TARGET:   version (ver), create (c), mod (m), value (val), lease (hexadecimal ID)
                request:    get, put or del, written as on the command line
              """);

  private static final CommandParser REQUESTS =
      new CommandParser(
          List.of(KeyValueCommands.GET, KeyValueCommands.PUT, KeyValueCommands.DELETE), List.of());

  private TxnCommand() {}

  private static void run(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "txn command does not accept argument");
    var lines = new LineReader(invocation.console().input());
    ConsoleOutput errors = invocation.console().errors();
    var request = TxnRequest.newBuilder();
    prompt(invocation, "compares:");
    for (String line : group(lines)) {
      request.addCompare(CompareParser.parse(line));
    }
    prompt(invocation, "success requests (get, put, del):");
    for (String line : group(lines)) {
      request.addSuccess(warnedOperation(line, errors));
    }
    prompt(invocation, "failure requests (get, put, del):");
    for (String line : group(lines)) {
      request.addFailure(warnedOperation(line, errors));
    }
    TxnRequest txn = request.build();
    var response = invocation.write(KVGrpc.getTxnMethod(), txn);
    invocation.print(new Printout.KeyValues(response));
  }

  private static void prompt(Invocation invocation, String text) throws ConsoleOutput.Closed {
    if (invocation.flags().on("interactive")) {
      invocation.println(text);
      invocation.console().output().flush();
    }
  }

  private static List<String> group(LineReader lines) throws ClientFailure, IOException {
    var group = new ArrayList<String>();
    while (true) {
      String line = lines.next();
      if (line == null) {
        throw ClientFailure.invalidInput("EOF");
      }
      if (line.isBlank()) {
        return group;
      }
      group.add(line.strip());
    }
  }

  private static RequestOp warnedOperation(String line, ConsoleOutput errors)
      throws ClientFailure, IOException {
    RequestOp operation = operation(line);
    if (operation.hasRequestDeleteRange()) {
      KeyValueCommands.maybeWarnOfRange(request(line), errors);
    }
    return operation;
  }

  private static ParsedCommand request(String line) throws ClientFailure {
    List<String> words = ShellWords.split(line);
    String shown = FlagValues.bytes(line).toStringUtf8();
    if (words.size() < 2) {
      throw ClientFailure.invalidInput("invalid txn compare request: " + shown);
    }
    if (REQUESTS.commands().stream().noneMatch(known -> known.path().equals(words.getFirst()))) {
      throw ClientFailure.invalidInput("invalid txn request: " + shown);
    }
    CommandParser.Request parsed;
    try {
      parsed = REQUESTS.parse(words);
    } catch (ClientFailure e) {
      throw ClientFailure.invalidInput("invalid txn request: " + shown + " (" + e.text() + ")");
    }
    if (!(parsed instanceof CommandParser.Request.Run(ParsedCommand request))) {
      throw ClientFailure.invalidInput("invalid txn request: " + shown);
    }
    return request;
  }

  private static RequestOp operation(String line) throws ClientFailure, IOException {
    ParsedCommand request = request(line);
    var op = RequestOp.newBuilder();
    switch (request.command().path()) {
      case "get" ->
          op.setRequestRange(KeyValueCommands.rangeRequest(request.flags(), request.arguments()));
      case "put" ->
          op.setRequestPut(
              KeyValueCommands.putRequest(
                  request.flags(), request.arguments(), InputStream.nullInputStream()));
      case "del" ->
          op.setRequestDeleteRange(
              KeyValueCommands.deleteRequest(request.flags(), request.arguments()));
      default -> throw new IllegalStateException("not one of the requests: " + request);
    }
    return op.build();
  }
}
