package io.kvorum.plugin;

import io.kvorum.crds.Api;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum recover`.
@Command(
    name = "recover",
    description = {
      "Show what is left after a lost quorum, or recover from a survivor.",
      "Without --survivor it changes no data: short Jobs read each volume, for at most 2m"
          + " unless --timeout is set. With it, the command creates a StoreOperation that stops"
          + " all members and starts a new cluster from the survivor's data. All old volumes are kept,"
          + " and the members' audit lines are first saved to a file."
    })
final class RecoverCommand extends OperationCommand {

  private static final Duration INSPECTION_LIMIT = Duration.ofMinutes(2);

  /// The flags that turn the inspection into a recovery.
  static final class Choice {

    @Option(
        names = "--survivor",
        required = true,
        paramLabel = "MEMBER",
        description = "Member whose data the cluster continues with.")
    String survivor = "";

    @Option(
        names = "--confirm-cluster-id",
        required = true,
        paramLabel = "ID",
        description = "The cluster's ID, to confirm that writes the survivor lacks may be lost.")
    String clusterId = "";

    @Option(
        names = "--bump-revision",
        paramLabel = "N",
        description =
            "Raise the revision by N, so that clients cannot mistake new revisions for lost ones. Their watches fail as compacted, and they must read their keys again. Default: 1000000000.")
    long bumpRevision = Api.DEFAULT_BUMP;

    @Option(
        names = "--skip-save",
        description = "Do not save the survivor's data to the destination of the backup schedule.")
    boolean skipSave;
  }

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Optional if the namespace has only one.")
  @Nullable String cluster;

  @ArgGroup(exclusive = false)
  @Nullable Choice choice;

  private final Shell shell;

  RecoverCommand(PluginClient api, PrintWriter out, Shell shell) {
    super(api, out);
    this.shell = shell;
  }

  @Override
  public Integer call() throws InterruptedException {
    StoreCluster found = api.cluster(cluster);
    if (choice == null) {
      RecoveryView view =
          new SurvivorSurvey(api, found)
              .take(Objects.requireNonNullElse(waiting.timeout, INSPECTION_LIMIT));
      output.print(out, view, view.text());
      return 0;
    }
    StoreOperation wanted =
        operation(
            found,
            "recover",
            StoreOperationSpec.of(
                reference(found, choice.survivor),
                new StoreOperationSpec.RecoverQuorum(
                    choice.survivor,
                    choice.clusterId,
                    choice.bumpRevision,
                    choice.skipSave
                        ? StoreOperationSpec.SavePolicy.NEVER
                        : StoreOperationSpec.SavePolicy.IF_CONFIGURED,
                    null,
                    null),
                TTL_SECONDS));
    var _ = saveAuditLines(found, shell);
    return ask(wanted);
  }
}
