package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.ParsedCommand;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// `put`, `get`, `del` and `compaction`. `txn` uses the same request builders.
public final class KeyValueCommands {

  static final FlagSpec PREFIX = FlagSpec.toggle("prefix", "all keys with the prefix KEY");
  static final FlagSpec CONSISTENCY =
      FlagSpec.text("consistency", "l", "l (linearizable) or s (serializable)");
  private static final FlagSpec FROM_KEY =
      FlagSpec.toggle("from-key", "all keys greater than or equal to KEY");

  public static final Subcommand GET =
      Subcommand.of(
          "get KEY [END]",
          "get a key, or the keys in the range [KEY, END)",
          KeyValueCommands::get,
          PREFIX,
          FROM_KEY,
          FlagSpec.number("limit", "maximum number of keys; 0 means no limit"),
          FlagSpec.number("rev", "revision to read at; 0 means the latest"),
          FlagSpec.text("order", "", "sort order: ASCEND or DESCEND"),
          FlagSpec.text("sort-by", "", "sort target: CREATE, KEY, MODIFY, VALUE or VERSION"),
          FlagSpec.toggle("keys-only", "get only the keys"),
          FlagSpec.toggle("count-only", "get only the number of keys (needs -w fields)"),
          FlagSpec.toggle("print-value-only", "print only the values (with -w simple)"),
          CONSISTENCY,
          FlagSpec.number("min-create-rev", "only keys created at this revision or later"),
          FlagSpec.number("max-create-rev", "only keys created at this revision or earlier"),
          FlagSpec.number("min-mod-rev", "only keys modified at this revision or later"),
          FlagSpec.number("max-mod-rev", "only keys modified at this revision or earlier"));

  public static final Subcommand PUT =
      Subcommand.of(
              "put KEY [VALUE]",
              "set a key; without VALUE, read the value from stdin",
              KeyValueCommands::put,
              FlagSpec.text("lease", "0", "ID of the lease to attach (hexadecimal)"),
              FlagSpec.toggle("prev-kv", "print the previous key and value"),
              FlagSpec.toggle("ignore-value", "keep the key's current value"),
              FlagSpec.toggle("ignore-lease", "keep the key's current lease"))
          .withDetails("If the value starts with '-', write '--' before it: put KEY -- VALUE");

  public static final Subcommand DELETE =
      Subcommand.of(
          "del KEY [END]",
          "delete a key, or the keys in the range [KEY, END)",
          KeyValueCommands::delete,
          PREFIX,
          FROM_KEY,
          FlagSpec.toggle("range", "delete the range [KEY, END) without a warning and a pause"),
          FlagSpec.toggle("prev-kv", "print the deleted keys and values"));

  public static final Subcommand COMPACTION =
      Subcommand.of(
          "compaction REVISION",
          "discard the history before a revision",
          KeyValueCommands::compact,
          FlagSpec.toggle("physical", "wait until the old revisions are physically removed"));

  /// etcdctl's pause before it deletes a range without `--range`.
  private static final Duration RANGE_PAUSE = Duration.ofSeconds(2);

  private KeyValueCommands() {}

  private static void get(Invocation invocation) throws ClientFailure, IOException {
    RangeRequest request = rangeRequest(invocation.flags(), invocation.arguments());
    boolean valuesOnly = invocation.flags().on("print-value-only");
    if (invocation.flags().on("count-only") && !invocation.asFields()) {
      throw ClientFailure.badArguments("--count-only is only for `--write-out=fields`");
    }
    if (valuesOnly && !invocation.plain()) {
      throw ClientFailure.badArguments("print-value-only is only for `--write-out=simple`");
    }
    var response = invocation.read(KVGrpc.getRangeMethod(), request);
    invocation.print(new Printout.KeyValues(response, valuesOnly));
  }

  private static void put(Invocation invocation) throws ClientFailure, IOException {
    PutRequest request =
        putRequest(invocation.flags(), invocation.arguments(), invocation.console().input());
    var response = invocation.write(KVGrpc.getPutMethod(), request);
    invocation.print(new Printout.KeyValues(response));
  }

  private static void delete(Invocation invocation) throws ClientFailure, IOException {
    DeleteRangeRequest request = deleteRequest(invocation.flags(), invocation.arguments());
    maybeWarnOfRange(invocation.line(), invocation.console().errors());
    var response = invocation.write(KVGrpc.getDeleteRangeMethod(), request);
    invocation.print(new Printout.KeyValues(response));
  }

  /// Gives the user time to interrupt `del a z`, who may have meant only these two keys.
  static void maybeWarnOfRange(ParsedCommand delete, ConsoleOutput errors)
      throws ClientFailure, ConsoleOutput.Closed {
    List<ByteString> keys = delete.arguments();
    if (keys.size() < 2 || delete.flags().on("range")) {
      return;
    }
    errors.line(
        ("Warning: Keys between %s and %s will be deleted. Please interrupt the command within next"
                + " %d seconds to cancel. You can provide `--range` flag to avoid the delay.")
            .formatted(
                GoText.quote(keys.get(0)), GoText.quote(keys.get(1)), RANGE_PAUSE.toSeconds()));
    errors.flush();
    try {
      Thread.sleep(RANGE_PAUSE);
    } catch (InterruptedException _) {
      throw ClientFailure.interrupted();
    }
  }

  private static void compact(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "compaction command needs 1 argument");
    long revision = GoText.integer(invocation.argument(0), 10, ClientFailure::error);
    var request =
        CompactionRequest.newBuilder()
            .setRevision(revision)
            .setPhysical(invocation.flags().on("physical"))
            .build();
    invocation.write(KVGrpc.getCompactMethod(), request);
    invocation.println("compacted revision " + revision);
  }

  static RangeRequest rangeRequest(FlagValues flags, List<ByteString> arguments)
      throws ClientFailure {
    var request =
        RangeRequest.newBuilder()
            .setLimit(flags.number("limit"))
            .setRevision(flags.number("rev"))
            .setKeysOnly(flags.on("keys-only"))
            .setCountOnly(flags.on("count-only"))
            .setMinCreateRevision(flags.number("min-create-rev"))
            .setMaxCreateRevision(flags.number("max-create-rev"))
            .setMinModRevision(flags.number("min-mod-rev"))
            .setMaxModRevision(flags.number("max-mod-rev"))
            .setSortOrder(sortOrder(flags.text("order")))
            .setSortTarget(sortTarget(flags.text("sort-by")));
    if (flags.on("keys-only") && flags.on("count-only")) {
      throw ClientFailure.badArguments(
          "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
    }
    request.setSerializable(!isLinearizable(flags));
    KeySpan range = range("get", flags, arguments);
    if (request.getSortTarget() == RangeRequest.SortTarget.KEY
        && request.getSortOrder() == RangeRequest.SortOrder.ASCEND) {
      request.setSortOrder(RangeRequest.SortOrder.NONE);
    }
    return request.setKey(range.start()).setRangeEnd(range.end()).build();
  }

  static boolean isLinearizable(FlagValues flags) throws ClientFailure {
    return switch (flags.text("consistency")) {
      case "l" -> true;
      case "s" -> false;
      case String other ->
          throw ClientFailure.badFeature("unknown consistency flag " + GoText.quote(other));
    };
  }

  private static RangeRequest.SortOrder sortOrder(String text) throws ClientFailure {
    return switch (text.toUpperCase(Locale.ROOT)) {
      case "" -> RangeRequest.SortOrder.NONE;
      case "ASCEND" -> RangeRequest.SortOrder.ASCEND;
      case "DESCEND" -> RangeRequest.SortOrder.DESCEND;
      default -> throw ClientFailure.badFeature("bad sort order " + text);
    };
  }

  private static RangeRequest.SortTarget sortTarget(String text) throws ClientFailure {
    return switch (text.toUpperCase(Locale.ROOT)) {
      case "", "KEY" -> RangeRequest.SortTarget.KEY;
      case "CREATE" -> RangeRequest.SortTarget.CREATE;
      case "MODIFY" -> RangeRequest.SortTarget.MOD;
      case "VALUE" -> RangeRequest.SortTarget.VALUE;
      case "VERSION" -> RangeRequest.SortTarget.VERSION;
      default -> throw ClientFailure.badFeature("bad sort target " + text);
    };
  }

  static DeleteRangeRequest deleteRequest(FlagValues flags, List<ByteString> arguments)
      throws ClientFailure {
    return range("del", flags, arguments).delete().setPrevKv(flags.on("prev-kv")).build();
  }

  static PutRequest putRequest(FlagValues flags, List<ByteString> arguments, InputStream input)
      throws ClientFailure, IOException {
    if (arguments.isEmpty()) {
      throw ClientFailure.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    boolean ignoreValue = flags.on("ignore-value");
    if (ignoreValue && arguments.size() > 1) {
      throw ClientFailure.badArguments(
          "put command needs only 1 argument when 'ignore-value' is set");
    }
    if (arguments.size() > 2) {
      throw ClientFailure.badArguments(
          "put command takes one key and one value (quote a value that contains spaces)");
    }
    long lease = LeaseCommands.leaseId(flags.text("lease"), "");
    var request =
        PutRequest.newBuilder()
            .setKey(arguments.getFirst())
            .setLease(lease)
            .setPrevKv(flags.on("prev-kv"))
            .setIgnoreLease(flags.on("ignore-lease"))
            .setIgnoreValue(ignoreValue);
    if (!ignoreValue) {
      request.setValue(arguments.size() == 2 ? arguments.get(1) : valueFrom(input));
    }
    return request.build();
  }

  private static ByteString valueFrom(InputStream input) throws ClientFailure, IOException {
    ByteString value = ByteString.readFrom(input);
    if (value.isEmpty()) {
      throw ClientFailure.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    return value;
  }

  private static KeySpan range(String command, FlagValues flags, List<ByteString> arguments)
      throws ClientFailure {
    if (flags.on("prefix") && flags.on("from-key")) {
      throw ClientFailure.badArguments(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw ClientFailure.badArguments(
          command + " command needs one argument as key and an optional argument as range_end");
    }

    boolean open = flags.on("prefix") || flags.on("from-key");
    if (open && arguments.size() > 1) {
      throw ClientFailure.badArguments(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    return KeySpan.of(arguments, flags.on("prefix"), flags.on("from-key"));
  }
}
