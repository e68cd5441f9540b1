package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.ctl.format.Printout;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;

/// put, get, del and compaction. Their requests also come from the lines of a transaction.
public final class KeyValueCommands {

  public static final Subcommand GET =
      new Subcommand(
          "get",
          "KEY [END]",
          "print a key, or the keys from KEY up to (not including) END",
          "",
          List.of(
              FlagSpec.toggle("prefix", "all keys that begin with KEY"),
              FlagSpec.toggle("from-key", "all keys from KEY on"),
              FlagSpec.number("limit", "at most this many keys; 0: all"),
              FlagSpec.number("rev", "as of this revision; 0: now"),
              FlagSpec.text("order", "", "ASCEND or DESCEND"),
              FlagSpec.text("sort-by", "", "CREATE, KEY, MODIFY, VALUE or VERSION"),
              FlagSpec.toggle("keys-only", "keys without values"),
              FlagSpec.toggle("count-only", "the number of keys (with -w fields)"),
              FlagSpec.toggle("print-value-only", "values without keys (with -w simple)"),
              FlagSpec.text("consistency", "l", "l: linearizable, s: what the asked member has"),
              FlagSpec.number("min-create-rev", "only keys created at this revision or later"),
              FlagSpec.number("max-create-rev", "only keys created at this revision or earlier"),
              FlagSpec.number("min-mod-rev", "only keys changed at this revision or later"),
              FlagSpec.number("max-mod-rev", "only keys changed at this revision or earlier")),
          KeyValueCommands::get);

  public static final Subcommand PUT =
      new Subcommand(
          "put",
          "KEY [VALUE]",
          "set a key; the value comes from standard input when it is not given",
          "A value that begins with '-' stands behind '--': put KEY -- VALUE",
          List.of(
              FlagSpec.text("lease", "0", "attach this lease (in hexadecimal)"),
              FlagSpec.toggle("prev-kv", "print what the key held before"),
              FlagSpec.toggle("ignore-value", "keep the value the key has"),
              FlagSpec.toggle("ignore-lease", "keep the lease the key has")),
          KeyValueCommands::put);

  public static final Subcommand DELETE =
      new Subcommand(
          "del",
          "KEY [END]",
          "remove a key, or the keys from KEY up to (not including) END",
          "",
          List.of(
              FlagSpec.toggle("prefix", "all keys that begin with KEY"),
              FlagSpec.toggle("from-key", "all keys from KEY on"),
              FlagSpec.toggle("range", "says that END is meant (it is understood without)"),
              FlagSpec.toggle("prev-kv", "print what was removed")),
          KeyValueCommands::delete);

  public static final Subcommand COMPACTION =
      new Subcommand(
          "compaction",
          "REVISION",
          "forget what stood before a revision",
          "",
          List.of(FlagSpec.toggle("physical", "wait until the space is free to be used again")),
          KeyValueCommands::compact);

  /// One byte 0: as a key the lowest, as the end of a range "no end".
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private KeyValueCommands() {}

  private static void get(Invocation invocation) throws CtlFailure, IOException {
    RangeRequest request = rangeRequest(invocation.flags(), invocation.arguments());
    boolean valuesOnly = invocation.flags().on("print-value-only");
    if (invocation.flags().on("count-only") && !invocation.asFields()) {
      throw CtlFailure.badArguments("--count-only is only for `--write-out=fields`");
    }
    invocation.print(
        new Printout.Get(
            invocation.client().read(channel -> KVGrpc.newBlockingStub(channel).range(request)),
            valuesOnly));
  }

  private static void put(Invocation invocation) throws CtlFailure, IOException {
    PutRequest request =
        putRequest(invocation.flags(), invocation.arguments(), invocation.console().input());
    invocation.print(
        new Printout.Put(
            invocation.client().write(channel -> KVGrpc.newBlockingStub(channel).put(request))));
  }

  private static void delete(Invocation invocation) throws CtlFailure, IOException {
    DeleteRangeRequest request = deleteRequest(invocation.flags(), invocation.arguments());
    invocation.print(
        new Printout.Delete(
            invocation
                .client()
                .write(channel -> KVGrpc.newBlockingStub(channel).deleteRange(request))));
  }

  private static void compact(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("compaction command needs 1 argument");
    }
    long revision =
        switch (GoText.integer(invocation.argument(0), 10)) {
          case GoText.Parsed.Value value -> value.number();
          case GoText.Parsed.Wrong wrong -> throw CtlFailure.error(wrong.why());
        };
    CompactionRequest request =
        CompactionRequest.newBuilder()
            .setRevision(revision)
            .setPhysical(invocation.flags().on("physical"))
            .build();
    invocation.client().write(channel -> KVGrpc.newBlockingStub(channel).compact(request));
    invocation.console().output().line("compacted revision " + revision);
  }

  static RangeRequest rangeRequest(FlagValues flags, List<ByteString> arguments) throws CtlFailure {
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
      throw CtlFailure.badArguments(
          "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
    }
    switch (flags.text("consistency")) {
      case "l" -> {}
      case "s" -> request.setSerializable(true);
      default ->
          throw CtlFailure.badFeature(
              "unknown consistency flag " + GoText.quote(flags.text("consistency")));
    }
    Range range = range("get", flags, arguments);
    if (request.getSortTarget() == RangeRequest.SortTarget.KEY
        && request.getSortOrder() == RangeRequest.SortOrder.ASCEND) {
      request.setSortOrder(RangeRequest.SortOrder.NONE);
    }
    return request.setKey(range.key()).setRangeEnd(range.end()).build();
  }

  private static RangeRequest.SortOrder sortOrder(String text) throws CtlFailure {
    return switch (text.toUpperCase(Locale.ROOT)) {
      case "" -> RangeRequest.SortOrder.NONE;
      case "ASCEND" -> RangeRequest.SortOrder.ASCEND;
      case "DESCEND" -> RangeRequest.SortOrder.DESCEND;
      default -> throw CtlFailure.badFeature("bad sort order " + text);
    };
  }

  private static RangeRequest.SortTarget sortTarget(String text) throws CtlFailure {
    return switch (text.toUpperCase(Locale.ROOT)) {
      case "", "KEY" -> RangeRequest.SortTarget.KEY;
      case "CREATE" -> RangeRequest.SortTarget.CREATE;
      case "MODIFY" -> RangeRequest.SortTarget.MOD;
      case "VALUE" -> RangeRequest.SortTarget.VALUE;
      case "VERSION" -> RangeRequest.SortTarget.VERSION;
      default -> throw CtlFailure.badFeature("bad sort target " + text);
    };
  }

  static DeleteRangeRequest deleteRequest(FlagValues flags, List<ByteString> arguments)
      throws CtlFailure {
    Range range = range("del", flags, arguments);
    return DeleteRangeRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setPrevKv(flags.on("prev-kv"))
        .build();
  }

  static PutRequest putRequest(FlagValues flags, List<ByteString> arguments, InputStream input)
      throws CtlFailure, IOException {
    if (arguments.isEmpty()) {
      throw CtlFailure.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    boolean ignoreValue = flags.on("ignore-value");
    if (ignoreValue && arguments.size() > 1) {
      throw CtlFailure.badArguments("put command needs only 1 argument when 'ignore-value' is set");
    }
    if (arguments.size() > 2) {
      throw CtlFailure.badArguments(
          "put command takes one key and one value (quote a value with blanks)");
    }
    long lease = Invocation.leaseId(flags.text("lease"), "");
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

  private static ByteString valueFrom(InputStream input) throws CtlFailure, IOException {
    ByteString value = ByteString.readFrom(input);
    if (value.isEmpty()) {
      throw CtlFailure.badArguments(
          "put command needs 1 argument and input from stdin or 2 arguments");
    }
    return value;
  }

  /// The keys from `key` up to `end`; an empty end is one key, the byte 0 is no end.
  record Range(ByteString key, ByteString end) {}

  private static Range range(String command, FlagValues flags, List<ByteString> arguments)
      throws CtlFailure {
    if (flags.on("prefix") && flags.on("from-key")) {
      throw CtlFailure.badArguments(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw CtlFailure.badArguments(
          command + " command needs one argument as key and an optional argument as range_end");
    }
    ByteString key = arguments.getFirst();
    boolean open = flags.on("prefix") || flags.on("from-key");
    if (open && arguments.size() > 1) {
      throw CtlFailure.badArguments(
          "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
    }
    if (flags.on("prefix")) {
      return prefix(key);
    }
    if (flags.on("from-key")) {
      return new Range(key.isEmpty() ? ZERO : key, ZERO);
    }
    return new Range(key, arguments.size() == 2 ? arguments.get(1) : ByteString.EMPTY);
  }

  /// All keys that begin with a prefix: its end is the prefix with its last byte raised.
  static Range prefix(ByteString prefix) {
    if (prefix.isEmpty()) {
      return new Range(ZERO, ZERO);
    }
    for (int last = prefix.size() - 1; last >= 0; last--) {
      if (prefix.byteAt(last) != (byte) 0xff) {
        byte[] end = prefix.substring(0, last + 1).toByteArray();
        end[last]++;
        return new Range(prefix, ByteString.copyFrom(end));
      }
    }
    return new Range(prefix, ZERO);
  }
}
