package io.kvorum.operator.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.time.Instant;
import java.util.List;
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
          ``       | ``                                                           | ``         | JobStarting
          ``       | ``                                                           | no quota   | cannot start: no quota
          ``       | waiting: {reason: ContainerCreating}                         | no Secret  | cannot start: no Secret
          ``       | waiting: {reason: CreateContainerConfigError, message: keys} | ``         | cannot start: keys
          ``       | running: {}                                                  | old news   | Running[]
          ``       | terminated: {exitCode: 0, message: '{"revision":7}'}         | ``         | Succeeded[result={"revision":7}]
          ``       | terminated: {exitCode: 0, message: '{"revision":'}           | ``         | NoResult
          ``       | terminated: {exitCode: 0}                                    | ``         | NoResult
          ``       | terminated: {exitCode: 1, message: '{"revision":7}'}         | ``         | NoResult
          ``       | terminated: {exitCode: 1, message: '{"error":{"reason":"Damaged","message":"x.db"}}'} | `` | reason=Damaged, message=x.db, retry=false
          ``       | terminated: {exitCode: 137}                                  | ``         | JobStarting
          Failed   | terminated: {exitCode: 137}                                  | ``         | exit code 137
          Failed   | terminated: {exitCode: 137, reason: OOMKilled}               | ``         | OutOfMemory
          FailureTarget | running: {}                                             | ``         | JobFailed
          Complete | ``                                                           | ``         | ResultLost
          """)
  void state(String condition, String container, String warning, String expected) {
    Job job =
        Serialization.unmarshal(
            "metadata: {name: j}\nstatus: {conditions: [{type: '%s', status: 'True'}]}"
                .formatted(condition),
            Job.class);
    Pod pod =
        Serialization.unmarshal(
            "metadata: {name: p}\nstatus: {containerStatuses: [{name: ctl, state: {%s}}]}"
                .formatted(container),
            Pod.class);

    assertThat(
            JobMapper.state(
                    job,
                    container.isEmpty() ? List.of() : List.of(pod),
                    Instant.EPOCH,
                    _ -> warning)
                .toString())
        .contains(expected);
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
                status: {containerStatuses: [{name: ctl, state: {running: {}}}]}
                """
                    .formatted(due),
                Pod.class));

    assertThat(JobMapper.state(job, pods, due, _ -> "")).isEqualTo(new JobState.Running());
    assertThat(JobMapper.state(job, pods, due.plusSeconds(600), _ -> "").toString())
        .contains("PodLost");
  }
}
