package io.kvorum.plugin;

import static io.kvorum.plugin.StatusView.cell;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `kubectl kvorum members`.
@Command(name = "members", description = "List the members and their IDs.")
final class MembersCommand implements Runnable {

  /// A member with its namespace and cluster.
  record Item(String namespace, String cluster, @JsonUnwrapped MemberStatus member) {}

  @Mixin private final ClusterSelection selection = new ClusterSelection();
  @Mixin private final OutputOption output = new OutputOption();

  private final PluginClient api;
  private final PrintWriter out;

  MembersCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public void run() {
    var items = new ArrayList<Item>();
    for (StoreCluster cluster : selection.clusters(api)) {
      for (MemberStatus member : StatusView.members(cluster.getStatus())) {
        items.add(
            new Item(cluster.getMetadata().getNamespace(), PluginClient.name(cluster), member));
      }
    }
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("NAMESPACE", "MEMBER", "ID", "ROLE", "HEALTH", "NODE", "VERSION", "SIZE"));
    items.forEach(item -> rows.add(row(item)));
    rows.replaceAll(row -> row.subList(selection.allNamespaces ? 0 : 1, row.size()));
    output.print(out, Map.of("items", items), OutputOption.table(rows));
  }

  private static List<String> row(Item item) {
    MemberStatus member = item.member();
    return List.of(
        item.namespace(),
        member.name(),
        cell(member.memberID()),
        member.role().text(),
        StatusView.health(member, Instant.now()),
        cell(member.nodeName()),
        cell(member.version()),
        cell(member.databaseSize()));
  }
}
