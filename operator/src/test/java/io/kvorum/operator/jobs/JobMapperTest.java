package io.kvorum.operator.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.Reason;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What the status of a Job and of its Pod means.
final class JobMapperTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``       | ``                                                           | ``         | STARTING
          ``       | ``                                                           | no quota   | cannot start: no quota
          ``       | waiting: {reason: ContainerCreating}                         | no Secret  | cannot start: no Secret
          ``       | waiting: {reason: CreateContainerConfigError, message: keys} | ``         | cannot start: keys
          ``       | waiting: {reason: ImagePullBackOff, message: no store:2}     | ``         | cannot start: no store:2; push that image
          ``       | waiting: {reason: ErrImageNeverPull, message: no store:2}    | ``         | or job.image, and then run kubectl delete job j -n shop
          ``       | terminated: {exitCode: 1}                                    | ``         | older than the operator
          ``       | running: {}                                                  | old news   | Running[pod=p]
          ``       | terminated: {exitCode: 0, message: '{"revision":7}'}         | ``         | Succeeded[result={"revision":7}]
          ``       | terminated: {exitCode: 0, message: '{"revision":'}           | ``         | JOB_FAILED
          ``       | terminated: {exitCode: 0}                                    | ``         | JOB_FAILED
          ``       | terminated: {exitCode: 1, message: '{"revision":7}'}         | ``         | JOB_FAILED
          ``       | terminated: {exitCode: 1, message: '{"error":{"reason":"Damaged","message":"x.db"}}'} | `` | reason=DAMAGED, message=x.db]
          ``       | terminated: {exitCode: 137}                                  | ``         | STARTING
          Failed   | terminated: {exitCode: 137}                                  | ``         | exit code 137
          Failed   | terminated: {exitCode: 137, reason: OOMKilled}               | ``         | OUT_OF_MEMORY
          Failed   | terminated: {exitCode: 137, message: low on ephemeral-storage} | ``       | DISK_FULL
          FailureTarget | running: {}                                             | ``         | JOB_FAILED
          Complete | ``                                                           | ``         | JOB_FAILED
          """)
  void state(String condition, String container, String warning, String expected) {
    Job job =
        Serialization.unmarshal(
            "metadata: {name: j, namespace: shop}\nstatus: {conditions: [{type: '%s', status: 'True'}]}"
                .formatted(condition),
            Job.class);
    Pod pod =
        Serialization.unmarshal(
            "metadata: {name: p}\nstatus: {containerStatuses: [{name: store, state: {%s}}]}"
                .formatted(container),
            Pod.class);

    assertThat(
            JobMapper.state(
                    job,
                    container.isEmpty() ? List.of() : List.of(pod),
                    Instant.EPOCH,
                    _ -> Optional.of(warning).filter(text -> !text.isEmpty()))
                .toString())
        .contains(expected);
  }

  @Test
  void progress_isTheLastStepInTheLog_withoutItsTime() {
    assertThat(JobProgress.lastStep("3 s: listing\n6 s: uploading: 5%\nWarning: slow\n"))
        .isEqualTo(": uploading: 5%");
    assertThat(JobProgress.lastStep("Warning: slow\n")).isEmpty();
  }

  @Test
  void podWithoutANode_isToldAtOnce() {
    Job job = Serialization.unmarshal("metadata: {name: j}", Job.class);
    List<Pod> pods =
        List.of(
            Serialization.unmarshal(
                """
                metadata: {name: p, creationTimestamp: '1970-01-01T00:00:00Z'}
                status: {conditions: [{type: PodScheduled, status: 'False', message: no cpu}]}
                """,
                Pod.class));

    assertThat(JobMapper.state(job, pods, Instant.EPOCH, _ -> Optional.empty()))
        .isEqualTo(
            new JobState.Waiting(Reason.UNSCHEDULABLE, "Job j waits for a node: no cpu", true));
  }

  @Test
  void podOnALostNode_failsTheJob() {
    Instant due = Instant.parse("2027-01-01T00:00:00Z");
    Job job = Serialization.unmarshal("metadata: {name: j}", Job.class);
    List<Pod> pods =
        List.of(
            Serialization.unmarshal(
                """
                metadata: {name: p, deletionTimestamp: '%s'}
                status: {containerStatuses: [{name: store, state: {running: {}}}]}
                """
                    .formatted(due),
                Pod.class));

    assertThat(JobMapper.state(job, pods, due, _ -> Optional.empty()))
        .isEqualTo(new JobState.Running("p"));
    assertThat(JobMapper.state(job, pods, due.plusSeconds(600), _ -> Optional.empty()).toString())
        .contains("POD_LOST");
  }
}
