package io.kvorum.plugin;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.Engine;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.model.Situation;
import java.io.PrintWriter;
import java.net.HttpURLConnection;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// A command that edits the list of suspended members in the StoreCluster's spec.
abstract class SuspendCommand implements Runnable {

  private static final int MAX_ATTEMPTS = 30;

  @Parameters(paramLabel = "MEMBER", description = "Name of the member, such as demo-2.")
  String member = "";

  final PluginClient api;
  final PrintWriter out;

  SuspendCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  /// `kubectl kvorum suspend`.
  @Command(
      name = "suspend",
      description = {
        "Run a member's Pod with its volume but without the store.",
        "The member must be down already, or a quorum must remain without it. A suspended member is never replaced."
      })
  static final class Suspend extends SuspendCommand {

    Suspend(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public void run() {
      edit(this::add);
      out.println(
          "%s will be suspended. Once its new Pod runs, inspect it with: kubectl exec %1$s -n %s -- ctl inspect --data-dir /var/lib/kvorum/data"
              .formatted(member, api.namespace()));
    }

    private void add(StoreCluster cluster, Set<String> suspended) {
      OperationCommand.requireMember(cluster, member);
      if (cluster.getSpec().engine() == Engine.ETCD) {
        throw new PluginException("upstream etcd's image has no command to suspend a member");
      }
      if (isNeeded(cluster)) {
        throw new PluginException("the cluster would have no quorum without " + member);
      }
      suspended.add(member);
    }

    /// Spares the user an edit that has no effect. The operator checks this again.
    private boolean isNeeded(StoreCluster cluster) {
      StoreClusterStatus status = cluster.getStatus();
      return status.hasQuorum()
          && Objects.equals(
              status.readyReplicas(),
              Situation.quorum(Objects.requireNonNullElse(status.votingReplicas(), 0)))
          && StatusView.members(cluster.getStatus()).stream()
              .filter(MemberStatus::healthy)
              .map(MemberStatus::name)
              .anyMatch(member::equals);
    }
  }

  /// `kubectl kvorum resume`.
  @Command(name = "resume", description = "Start the store of a suspended member again.")
  static final class Resume extends SuspendCommand {

    Resume(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public void run() {
      edit((_, suspended) -> {
        if (!suspended.remove(member)) {
          throw new PluginException(member + " is not suspended");
        }
      });
      out.println(member + " is resumed");
    }
  }

  /// Reads the cluster, lets `edit` check it and change the set of suspended members, and writes
  /// that.
  ///
  /// Optimistic locking keeps two people from undoing each other's edits. Any other write breaks
  /// the lock too, such as the operator's to the status. The edit then starts over.
  void edit(BiConsumer<StoreCluster, Set<String>> edit) {
    String name = OperationCommand.clusterOf(member);
    for (int attempt = 1; ; attempt++) {
      StoreCluster cluster = api.cluster(name);
      var suspended =
          new TreeSet<>(
              Objects.requireNonNullElse(cluster.getSpec().suspendedMembers(), Set.<String>of()));
      edit.accept(cluster, suspended);
      try {
        write(cluster, suspended);
        return;
      } catch (KubernetesClientException e) {
        if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
          throw e;
        }
        if (attempt == MAX_ATTEMPTS) {
          throw new PluginException(
              "StoreCluster %s changed during each of %d attempts. Its spec is unchanged; run the command again"
                  .formatted(name, MAX_ATTEMPTS),
              e);
        }
      }
    }
  }

  private void write(StoreCluster cluster, Set<String> suspended) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch.putObject("metadata").put("resourceVersion", cluster.getMetadata().getResourceVersion());
    patch.putObject("spec").putPOJO("suspendedMembers", suspended.isEmpty() ? null : suspended);
    api.client().resource(cluster).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
  }
}
