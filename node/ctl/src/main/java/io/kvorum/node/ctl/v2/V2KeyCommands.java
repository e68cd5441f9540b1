package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.ctl.v2.V2Client.Request;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The key and directory commands of API v2.
final class V2KeyCommands {

  private static final FlagSpec TTL =
      FlagSpec.number("ttl", "time to live in seconds; 0 means no expiry");
  private static final FlagSpec SORT = FlagSpec.toggle("sort", "sort the result by key");
  private static final FlagSpec QUORUM =
      FlagSpec.toggle("quorum", "make a linearizable read").withLetter('q');
  private static final FlagSpec RECURSIVE =
      FlagSpec.toggle("recursive", "include all keys under KEY").withLetter('r');

  static final List<V2Subcommand> ALL =
      List.of(
          V2Subcommand.of("get KEY", "get a key's value", V2KeyCommands::get, SORT, QUORUM),
          V2Subcommand.of(
              "set KEY VALUE",
              "set a key",
              V2KeyCommands::set,
              TTL,
              FlagSpec.text("swap-with-value", "", "only if the key has this value"),
              FlagSpec.number("swap-with-index", "only if the key has this modified index")),
          V2Subcommand.of(
              "mk KEY VALUE",
              "create a key that does not exist",
              V2KeyCommands::make,
              FlagSpec.toggle("in-order", "create a sequentially numbered key under KEY"),
              TTL),
          V2Subcommand.of(
              "update KEY VALUE",
              "set a key that exists",
              call -> put(call, call.value(), "true"),
              TTL),
          V2Subcommand.of(
              "rm KEY",
              "remove a key or a directory",
              V2KeyCommands::remove,
              FlagSpec.toggle("dir", "allow KEY to be an empty directory"),
              RECURSIVE,
              FlagSpec.text("with-value", "", "only if the key has this value"),
              FlagSpec.number("with-index", "only if the key has this modified index")),
          V2Subcommand.of(
              "mkdir KEY", "create a new directory", call -> directory(call, "false"), TTL),
          V2Subcommand.of("setdir KEY", "create a directory", call -> directory(call, null), TTL),
          V2Subcommand.of(
              "updatedir KEY", "change a directory's TTL", call -> directory(call, "true"), TTL),
          V2Subcommand.of(
              "rmdir KEY",
              "remove an empty directory",
              call -> remove(call, Map.of("dir", "true"))),
          V2Subcommand.of(
              "ls [KEY]",
              "list a directory",
              V2KeyCommands::list,
              SORT,
              RECURSIVE,
              FlagSpec.toggle("p", "append a slash to directories"),
              QUORUM));

  private V2KeyCommands() {}

  private static V2KeyResponse send(V2Invocation invocation, Request request)
      throws ClientFailure, ConsoleOutput.Closed {
    try (V2Client client = invocation.client()) {
      return client.key(request);
    }
  }

  private static void get(V2Invocation invocation) throws ClientFailure, IOException {
    var query = reading(invocation.flags(), false);
    V2KeyResponse event = send(invocation, Request.key("GET", invocation.key(), query));

    if (event.node().dir()) {
      invocation.console().errors().line(event.node().key() + ": is a directory");
      throw ClientFailure.error("");
    }
    invocation.print(event);
  }

  private static Map<String, String> reading(FlagValues flags, boolean recursive) {
    var query = new LinkedHashMap<String, String>();
    query.put("quorum", Boolean.toString(flags.on("quorum")));
    query.put("recursive", Boolean.toString(recursive));
    query.put("sorted", Boolean.toString(flags.on("sort")));
    return query;
  }

  private static void set(V2Invocation invocation) throws ClientFailure, IOException {
    var _ = invocation.key(); // A missing key is reported before the value is read.
    String value = invocation.value();
    var query = comparing(invocation.flags(), "swap-with-value", "swap-with-index");
    invocation.print(write(invocation, "PUT", query, value));
  }

  private static Map<String, String> comparing(FlagValues flags, String value, String index) {
    var query = new LinkedHashMap<String, String>();
    if (!flags.raw(value).isEmpty()) {
      query.put("prevValue", flags.raw(value));
    }
    if (flags.number(index) != 0) {
      query.put("prevIndex", Long.toString(flags.number(index)));
    }
    return query;
  }

  private static V2KeyResponse write(
      V2Invocation invocation, String method, Map<String, String> query, @Nullable String value)
      throws ClientFailure, IOException {
    FlagValues flags = invocation.flags();
    var form = new LinkedHashMap<String, String>();
    if (value != null) {
      form.put("value", value);
    }
    if (flags.number("ttl") > 0) {
      form.put("ttl", Long.toString(flags.number("ttl")));
    }
    return send(
        invocation, new Request(method, V2Client.keyPath(invocation.key()), query, form, ""));
  }

  private static void make(V2Invocation invocation) throws ClientFailure, IOException {
    var _ = invocation.key(); // A missing key is reported before the value is read.
    String value = invocation.value();
    if (invocation.flags().on("in-order")) {
      invocation.print(write(invocation, "POST", Map.of(), value));
    } else {
      put(invocation, value, "false");
    }
  }

  private static void put(V2Invocation invocation, String value, String exists)
      throws ClientFailure, IOException {
    invocation.print(write(invocation, "PUT", Map.of("prevExist", exists), value));
  }

  private static void directory(V2Invocation invocation, @Nullable String exists)
      throws ClientFailure, IOException {
    var query = new LinkedHashMap<String, String>();
    query.put("dir", "true");
    if (exists != null) {
      query.put("prevExist", exists);
    }
    V2KeyResponse event = write(invocation, "PUT", query, null);
    if (!invocation.plain()) {
      invocation.print(event);
    }
  }

  private static void remove(V2Invocation invocation) throws ClientFailure, IOException {
    var query = comparing(invocation.flags(), "with-value", "with-index");
    for (String flag : List.of("dir", "recursive")) {
      if (invocation.flags().on(flag)) {
        query.put(flag, "true");
      }
    }
    remove(invocation, query);
  }

  private static void remove(V2Invocation invocation, Map<String, String> query)
      throws ClientFailure, IOException {
    V2KeyResponse event = send(invocation, Request.key("DELETE", invocation.key(), query));
    if (!event.node().dir() || !invocation.plain()) {
      invocation.print(event);
    }
  }

  private static void list(V2Invocation invocation) throws ClientFailure, IOException {
    String key = invocation.arguments().isEmpty() ? "/" : invocation.key();
    V2KeyResponse event =
        send(
            invocation,
            Request.key(
                "GET", key, reading(invocation.flags(), invocation.flags().on("recursive"))));
    if (!invocation.plain()) {
      invocation.print(event);
    } else if (!event.node().dir()) {
      invocation.console().output().line(event.node().key());
    } else {
      show(event.node().children(), invocation.flags().on("p"), invocation.console().output());
    }
  }

  private static void show(List<V2ResponseNode> nodes, boolean slashes, ConsoleOutput output)
      throws ConsoleOutput.Closed {
    for (V2ResponseNode node : nodes) {
      output.line(node.key() + (node.dir() && slashes ? "/" : ""));
      show(node.children(), slashes, output);
    }
  }
}
