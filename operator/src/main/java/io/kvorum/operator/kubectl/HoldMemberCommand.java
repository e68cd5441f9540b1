package io.kvorum.operator.kubectl;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import java.io.PrintWriter;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// A command that edits the list of held members in the StoreCluster's annotation.
abstract class HoldMemberCommand implements Runnable {

  @Parameters(paramLabel = "MEMBER", description = "Name of the member, such as demo-2.")
  String member = "";

  final PluginClient api;
  final PrintWriter out;

  HoldMemberCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  /// `kubectl kvorum hold`.
  @Command(
      name = "hold",
      description = {
        "Run a member's Pod with its volume but without the store.",
        "The member must be down already, or a quorum must remain without it. A held member is never replaced."
      })
  static final class Hold extends HoldMemberCommand {

    Hold(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public void run() {
      StoreCluster cluster = api.cluster(OperationCommand.clusterOf(member));
      OperationCommand.requireMember(cluster, member);
      if (ClusterSettings.of(cluster).upstreamEtcd()) {
        throw new PluginException("upstream etcd's image has no command to hold a member");
      }
      if (isNeeded(cluster)) {
        throw new PluginException("the cluster would have no quorum without " + member);
      }
      var held = new TreeSet<>(Labels.holds(cluster));
      held.add(member);
      annotate(cluster, held);
      out.println(
          "%s will be held. Once its new Pod runs, look with: kubectl exec %1$s -n %s -- ctl inspect --data-dir /var/lib/kvorum/data"
              .formatted(member, api.namespace()));
    }

    /// Spares the user an annotation that has no effect. The operator checks this again.
    private boolean isNeeded(StoreCluster cluster) {
      return Objects.equals(cluster.getStatus().mayFail(), 0)
          && StatusView.members(cluster.getStatus()).stream()
              .filter(each -> Boolean.TRUE.equals(each.healthy()))
              .map(MemberStatus::name)
              .anyMatch(member::equals);
    }
  }

  /// `kubectl kvorum release`.
  @Command(name = "release", description = "Start the store of a held member again.")
  static final class Release extends HoldMemberCommand {

    Release(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public void run() {
      StoreCluster cluster = api.cluster(OperationCommand.clusterOf(member));
      var held = new TreeSet<>(Labels.holds(cluster));
      if (!held.remove(member)) {
        throw new PluginException(member + " is not held");
      }
      annotate(cluster, held);
      out.println(member + " is released");
    }
  }

  /// Uses optimistic locking, so that two people do not undo each other's holds.
  void annotate(StoreCluster cluster, Set<String> held) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch
        .putObject("metadata")
        .put("resourceVersion", cluster.getMetadata().getResourceVersion())
        .putObject("annotations")
        .put(Labels.HOLD, held.isEmpty() ? null : String.join(",", held));
    api.client().resource(cluster).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
  }
}
