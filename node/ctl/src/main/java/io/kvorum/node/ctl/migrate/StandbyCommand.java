package io.kvorum.node.ctl.migrate;

import io.kvorum.node.client.ErrorType;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.proto.archive.StandbyState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// `standby`: follows the source until the cut-over, whatever goes wrong. It reports in the
/// standby's record, and takes its orders from there.
public final class StandbyCommand {
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
  private static final Duration TARGET_TIMEOUT = Duration.ofSeconds(15);

  public static final Subcommand STANDBY =
      Subcommand.of(
              "standby SOURCE",
              "keep a standby up to date, and cut over when the operator asks",
              StandbyCommand::run,
              FlagSpec.text(
                  "work-dir", "/tmp", "where a snapshot of the source is kept for a moment"),
              FlagSpec.text("result-file", "", "write the result to this file as JSON"))
          .withFlags(SecondClusterFlags.accessFlags("source-", "the source"))
          .withDetails(
              """
              The operator runs it for spec.bootstrap.importFrom. SOURCE is the source's endpoints, and
              --endpoints are the admin ports of a cluster that `restore --from-store` has created.
              Without the operator, use `migrate`.
              """);

  private StandbyCommand() {}

  private static void run(Invocation invocation) throws CtlFailure, IOException {
    invocation.requireArguments(1, "standby needs the endpoints of the source");
    var progress = new ProgressReporter(invocation.console().errors());
    try (Client target =
        Client.open(
            invocation.settings().withCommandTimeout(TARGET_TIMEOUT), invocation.console())) {
      var record = new StandbyRecord(target);
      while (record.read().getPhase() != StandbyState.Phase.OPEN) {
        follow(invocation, target, record, progress);
      }
    }
    if (invocation.flags().isSet("result-file")) {
      Files.writeString(Path.of(invocation.flags().text("result-file")), "{}");
    }
  }

  private static void follow(
      Invocation invocation, Client target, StandbyRecord record, ProgressReporter progress)
      throws CtlFailure, IOException {
    CtlFailure failure;
    try (var source = ImportSource.open(invocation);
        var follower =
            new SourceFollower(
                source,
                new RemoteStore(target, KeySpan.EVERYTHING),
                Path.of(invocation.flags().text("work-dir")),
                progress)) {
      new CutOver(follower, record, progress).follow();
      return;
    } catch (CtlFailure e) {
      failure = e;
    }
    String message = ImportSource.explain(invocation.argument(0), failure);
    progress.report(message);
    var _ = record.read();
    var _ =
        record.change(next ->
            CutOver.abandon(next, failure.text()).setReason(reason(failure)).setMessage(message));
    LockSupport.parkNanos(RETRY_PAUSE.toNanos());
  }

  /// Only a new copy helps after `SourceCompacted`.
  private static String reason(CtlFailure failure) {
    return failure.type() == ErrorType.COMPACTED
        ? "SourceCompacted"
        : failure.text().matches(".*(cluster ID|is behind|recreate the target|skips from).*")
            ? "SourceChanged"
            : failure.text().matches(".*(space exceeded|too large).*")
                ? "StoreRefused"
                : ImportSource.isAway(failure) ? "SourceUnavailable" : "SourceRefused";
  }
}
