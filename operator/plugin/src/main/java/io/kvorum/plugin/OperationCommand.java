package io.kvorum.plugin;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.cluster.OperationMapper;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/// A command that creates a StoreOperation and follows it. The operator does the work, and
/// continues if the command is interrupted.
abstract class OperationCommand implements Callable<Integer> {

  /// Keeps a finished operation long enough to inspect it the next day.
  static final int TTL_SECONDS = 24 * 60 * 60;

  @Mixin final OutputOption output = new OutputOption();
  @Mixin final WaitOptions waiting = new WaitOptions();

  @SuppressWarnings("NullAway.Init") // Picocli fills it in.
  @Spec
  CommandSpec command;

  final PluginClient api;
  final PrintWriter out;

  OperationCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  /// `kubectl kvorum move-leader`.
  @Command(
      name = "move-leader",
      description = {
        "Transfer leadership to another voting member.",
        "The command creates a StoreOperation."
      })
  static final class MoveLeader extends OperationCommand {

    @Parameters(
        arity = "0..1",
        paramLabel = "CLUSTER",
        description = "Name of the StoreCluster. Optional if the namespace has only one.")
    @Nullable String cluster;

    @Option(
        names = "--to",
        paramLabel = "MEMBER",
        description =
            "Member that should become the leader. Default: the healthy follower that was added last.")
    @Nullable String to;

    MoveLeader(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public Integer call() throws InterruptedException {
      String name = cluster == null && to != null ? clusterOf(to) : cluster;
      return ask(moveLeader(api.cluster(name), to));
    }
  }

  /// `kubectl kvorum replace`.
  @Command(
      name = "replace",
      description = {
        "Replace a voting member with a new member on a new volume.",
        "The command creates a StoreOperation. A healthy member is removed only after"
            + " the new one has become a voter. Its volume is then deleted, unless"
            + " spec.storage.retention.whenReplaced is Retain, or it holds other data than the majority."
      })
  static final class Replace extends OperationCommand {

    @Parameters(paramLabel = "MEMBER", description = "Name of the member, such as demo-2.")
    String member = "";

    Replace(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public Integer call() throws InterruptedException {
      return ask(replace(api.cluster(clusterOf(member)), member));
    }
  }

  /// `kubectl kvorum rollout`.
  @Command(
      name = "rollout",
      description = {
        "Roll out the current spec now, without waiting for a maintenance window.",
        "The command creates a StoreOperation. The members restart one at a time, and later"
            + " edits wait for a window again."
      })
  static final class Rollout extends OperationCommand {

    @Parameters(
        arity = "0..1",
        paramLabel = "CLUSTER",
        description = "Name of the StoreCluster. Optional if the namespace has only one.")
    @Nullable String cluster;

    Rollout(PluginClient api, PrintWriter out) {
      super(api, out);
    }

    @Override
    public Integer call() throws InterruptedException {
      StoreCluster live = api.cluster(cluster);
      var parameters = new StoreOperationSpec.Rollout(live.getMetadata().getGeneration());
      return ask(
          operation(
              live,
              "rollout",
              StoreOperationSpec.of(reference(live, null), parameters, TTL_SECONDS)));
    }
  }

  /// Parses a duration in kubectl's syntax.
  static final class Span implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      try {
        return GoDuration.parseSaturating(text);
      } catch (IllegalArgumentException _) {
        throw new TypeConversionException(
            "'%s' is not a duration such as 90s or 1h30m".formatted(text));
      }
    }
  }

  static String clusterOf(String member) {
    if (!member.matches(".+-[0-9]+")) {
      throw new PluginException(
          member + " is not the name of a member, which ends in a number, such as demo-2");
    }
    return member.substring(0, member.lastIndexOf('-'));
  }

  /// Checks the member's name first, so that a typo does not leave a failed operation behind.
  static ObjectRef reference(StoreCluster cluster, @Nullable String member) {
    if (member != null) {
      requireMember(cluster, member);
    }
    return new ObjectRef(PluginClient.name(cluster));
  }

  static void requireMember(StoreCluster cluster, String member) {
    List<String> members =
        StatusView.members(cluster.getStatus()).stream().map(MemberStatus::name).toList();

    if (!members.contains(member)) {
      throw new PluginException(
          "StoreCluster %s has no member %s%s"
              .formatted(
                  PluginClient.name(cluster),
                  member,
                  members.isEmpty() ? "" : "; its members are " + String.join(", ", members)));
    }
  }

  static StoreOperation moveLeader(StoreCluster cluster, @Nullable String to) {
    return operation(
        cluster,
        "move-leader",
        StoreOperationSpec.of(
            reference(cluster, to), new StoreOperationSpec.MoveLeader(to), TTL_SECONDS));
  }

  static StoreOperation replace(StoreCluster cluster, String member) {
    return operation(
        cluster,
        "replace",
        StoreOperationSpec.of(
            reference(cluster, member), new StoreOperationSpec.ReplaceMember(member), TTL_SECONDS));
  }

  static StoreOperation operation(StoreCluster cluster, String verb, StoreOperationSpec spec) {
    var wanted = new StoreOperation();
    wanted.setSpec(spec);
    wanted.setMetadata(PluginClient.metadata(cluster, verb));
    return wanted;
  }

  /// Where to tell the user what must not be missed, even if `-o` takes the standard output.
  PrintWriter messages() {
    return output.format == null ? out : command.commandLine().getErr();
  }

  /// Saves the audit lines of the Pods that an operation is about to replace. It warns of those
  /// that it cannot save, and returns whether there are none: they must not hold up a rescue.
  boolean saveAuditLines(StoreCluster cluster, Shell shell) {
    List<String> failures;
    try {
      var logs = new AuditLogs(api, cluster);
      if (!logs.isOn()) {
        return true;
      }
      AuditFile.Saved saved =
          AuditFile.save(logs, shell.directory(), PluginClient.name(cluster), Instant.now());
      saved.file().map(Path::getFileName).ifPresent(this::showAuditFile);
      failures = saved.unread();
    } catch (KubernetesClientException e) {
      failures =
          ClusterSettings.of(cluster, PodPolicy.DEFAULT).hasAuditLog()
              ? List.of("The Pods cannot be listed: " + api.explain(e))
              : List.of();
    } catch (IOException e) {
      failures = List.of("No file can be written in this directory: " + api.explain(e));
    }
    if (!failures.isEmpty()) {
      messages().println("Warning: Some audit lines are not saved, and will end with their Pods.");
      failures.forEach(failure -> messages().println("  " + failure));
    }
    return failures.isEmpty();
  }

  private void showAuditFile(Path file) {
    messages()
        .println(
            "The audit lines are saved. To search them, run: kubectl kvorum audit KEY --file "
                + file);
  }

  int ask(StoreOperation wanted) throws InterruptedException {
    StoreOperation operation = api.client().resource(wanted).create();
    say("storeoperation.kvorum.io/%s created".formatted(PluginClient.name(operation)));
    if (waiting.waitForEnd) {
      operation = follow(operation);
    }
    output.print(out, operation, "");
    OperationRequest.Progress end = OperationMapper.progress(operation);
    if (end.phase() == OperationRequest.Phase.FAILED) {
      throw new PluginException(
          "StoreOperation %s failed: %s"
              .formatted(PluginClient.name(operation), withFlags(end.message())));
    }
    return 0;
  }

  /// The operator's advice names fields of the StoreOperation, which a command sets by flags.
  private static String withFlags(String message) {
    return message
        .replace("spec.restore.clusterID", "--from-cluster-id")
        .replace("spec.restore.at.revision:", "--revision")
        .replace("set spec.restore.accounts to Old", "add --old-accounts");
  }

  private StoreOperation follow(StoreOperation created) throws InterruptedException {
    Instant limit = waiting.limit();
    OperationRequest.Progress shown = OperationRequest.Progress.NONE;
    while (Instant.now().isBefore(limit)) {
      StoreOperation operation = api.client().resource(created).get();
      if (operation == null) {
        throw new PluginException(
            "StoreOperation %s was deleted".formatted(PluginClient.name(created)));
      }
      OperationRequest.Progress progress = OperationMapper.progress(operation);
      if (!progress.equals(shown) && progress.phase() != OperationRequest.Phase.FAILED) {
        say(progress.phase().shown().text() + ": " + progress.message());
        shown = progress;
      }
      if (progress.phase().isFinal()) {
        return operation;
      }
      Polling.pause();
    }
    throw new PluginException(
        ("timed out waiting for StoreOperation %s, which is still in progress; check"
                + " it with kubectl get kvo %1$s -n %2$s, or cancel it with kubectl delete kvo %1$s -n %2$s")
            .formatted(PluginClient.name(created), api.namespace()));
  }

  private void say(String line) {
    if (output.format == null) {
      out.println(line);
    }
  }
}
