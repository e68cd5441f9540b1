package io.kvorum.plugin;

import com.google.protobuf.ByteString;
import io.kvorum.crds.StoreCluster;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum audit`.
@Command(
    name = "audit",
    description = {
      "Show who has changed or deleted a key.",
      "It searches the audit lines in the logs of all members, which need"
          + " spec.config.auditLevel: Writes. It also finds the deletion of a range around the key,"
          + " the end of its lease, and denied attempts."
    })
final class AuditCommand implements Callable<Integer> {

  @Parameters(index = "0", paramLabel = "KEY", description = "The key, such as /app/config.")
  String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Optional if the namespace has only one.")
  @Nullable String name;

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description =
          "Search this file instead: lines that restore or recover has saved, or that you have"
              + " shipped. It may be repeated.")
  List<Path> files = List.of();

  @Option(names = "--escaped", description = "KEY is escaped as in a URL, such as /app/%%ff.")
  boolean escaped;

  @Mixin private final OutputOption output = new OutputOption();

  private final PluginClient api;
  private final PrintWriter out;

  AuditCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public Integer call() {
    if (name != null && !files.isEmpty()) {
      throw new PluginException(
          "%s would name a cluster, but --file needs none; repeat --file for each file"
              .formatted(name));
    }
    var history = new KeyHistory(key());
    List<String> coverage =
        files.isEmpty()
            ? readLogs(history)
            : files.stream().flatMap(file -> AuditFile.read(file, history::add).stream()).toList();
    KeyHistory.View view = history.view(coverage);
    output.print(out, view, view.text());
    return 0;
  }

  private ByteString key() {
    try {
      return escaped ? LoggedKey.parse(key).bytes() : ByteString.copyFromUtf8(key);
    } catch (IllegalArgumentException e) {
      throw new PluginException(
          "with --escaped, each % in the key needs two hexadecimal digits, such as %ff", e);
    }
  }

  private List<String> readLogs(KeyHistory history) {
    if (name != null && name.contains("/")) {
      throw new PluginException(
          "%s is no name of a cluster; the key comes first: kubectl kvorum audit KEY [CLUSTER]"
              .formatted(name));
    }
    StoreCluster cluster = api.cluster(name);
    AuditLogs.Coverage coverage = new AuditLogs(api, cluster).read(history::add);
    if (!coverage.hasReadAny()) {
      throw new PluginException(
          coverage.unread().isEmpty()
              ? "StoreCluster %s has no Pod with a log; pass saved lines with --file"
                  .formatted(PluginClient.name(cluster))
              : "no member's log can be read. " + coverage.unread().getFirst());
    }
    return coverage.notes();
  }
}
