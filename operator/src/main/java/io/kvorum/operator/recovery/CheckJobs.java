package io.kvorum.operator.recovery;

import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodTemplate;
import java.util.List;
import java.util.Objects;

/// The Jobs of [LateRestoreRules] and [ComparisonRules] that only read.
final class CheckJobs {

  private CheckJobs() {}

  static CtlJob of(ClusterSettings settings, Step.CreateCheck step) {
    BootstrapSpec.Restore restore = Objects.requireNonNull(settings.restore());
    return switch (step) {
      case Step.CheckUnwritten check -> {
        var job =
            new CtlJob(
                settings, restore.job(), List.of("backup", "unneeded", PodTemplate.DATA_DIR));
        job.mountClaim("survivor", check.volume(), PodTemplate.DATA_MOUNT, true);
        job.flag("name", check.volume());
        job.flag("expect-cluster-id", check.clusterId());
        job.flag("revision", check.revision());
        job.flag("work-dir", CtlJob.WORK_DIR);
        job.placeOnNodesOfMembers();
        yield job;
      }
      case Step.CompareWithBackups check -> {
        BackupDestination from = Objects.requireNonNull(restore.destination());
        var job =
            new CtlJob(settings, restore.job(), List.of("backup", "compare", CtlJob.uri(from)));
        job.reach(from);
        job.flag("cluster-id", check.clusterId());
        job.flag("revision", check.revision());
        job.flag("restored", check.wasRestored() ? true : null);
        yield job;
      }
    };
  }
}
