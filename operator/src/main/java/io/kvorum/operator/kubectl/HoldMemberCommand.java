package io.kvorum.operator.kubectl;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import java.io.PrintWriter;
import java.net.HttpURLConnection;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// A command that edits the list of held members in the StoreCluster's annotation.
abstract class HoldMemberCommand implements Runnable {

  private static final int MAX_ATTEMPTS = 30;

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
      editHolds(this::add);
      out.println(
          "%s will be held. Once its new Pod runs, look with: kubectl exec %1$s -n %s -- ctl inspect --data-dir /var/lib/kvorum/data"
              .formatted(member, api.namespace()));
    }

    private void add(StoreCluster cluster, Set<String> held) {
      OperationCommand.requireMember(cluster, member);
      if (ClusterSettings.of(cluster).upstreamEtcd()) {
        throw new PluginException("upstream etcd's image has no command to hold a member");
      }
      if (isNeeded(cluster)) {
        throw new PluginException("the cluster would have no quorum without " + member);
      }
      held.add(member);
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
      editHolds((_, held) -> {
        if (!held.remove(member)) {
          throw new PluginException(member + " is not held");
        }
      });
      out.println(member + " is released");
    }
  }

  /// Reads the cluster, lets `edit` check it and change the set of held members, and writes that.
  ///
  /// Optimistic locking keeps two people from undoing each other's holds. Any other write breaks
  /// the lock too, such as the operator's to the status. The edit then starts over.
  void editHolds(BiConsumer<StoreCluster, Set<String>> edit) {
    String name = OperationCommand.clusterOf(member);
    for (int attempt = 1; ; attempt++) {
      StoreCluster cluster = api.cluster(name);
      var held = new TreeSet<>(Labels.holds(cluster));
      edit.accept(cluster, held);
      try {
        annotate(cluster, held);
        return;
      } catch (KubernetesClientException e) {
        if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
          throw e;
        }
        if (attempt == MAX_ATTEMPTS) {
          throw new PluginException(
              "StoreCluster %s changed during each of %d attempts. Its holds are unchanged; run the command again"
                  .formatted(name, MAX_ATTEMPTS),
              e);
        }
      }
    }
  }

  private void annotate(StoreCluster cluster, Set<String> held) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch
        .putObject("metadata")
        .put("resourceVersion", cluster.getMetadata().getResourceVersion())
        .putObject("annotations")
        .put(Labels.HOLD, held.isEmpty() ? null : String.join(",", held));
    api.client().resource(cluster).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
  }
}
