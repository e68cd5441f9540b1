package io.kvorum.operator.jobs;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.objects.PodTemplate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Reads how far running Jobs have come from their logs, because a Job has no access to Kubernetes.
/// This is only for the status, so a log that cannot be read shows nothing.
public final class JobProgress {
  /// Bounds the reads of a log, and so the writes of a status.
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /// The request passes through the Pod's node, which may be lost.
  private static final long TIMEOUT_MILLIS = 1_000;

  private static final int TAIL_LINES = 3;
  private static final int MAX_BYTES = 4_096;
  private static final Pattern LINE = Pattern.compile("(?m)^\\d+ s: (.{1,200})$");

  private final KubernetesClient client;
  private final Cache<String, String> recent =
      CacheBuilder.newBuilder().expireAfterWrite(INTERVAL).build();

  public JobProgress(KubernetesClient client) {
    this.client = client;
  }

  /// An ending for a message, such as `: uploading revision 7: 35%`; empty if nothing is known.
  public String of(String namespace, JobState job) {
    return job instanceof JobState.Running(String pod)
        ? recent
            .asMap()
            .computeIfAbsent(
                namespace + "/" + pod,
                _ ->
                    CompletableFuture.supplyAsync(
                            () -> read(namespace, pod), Thread::startVirtualThread)
                        .orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .exceptionally(_ -> "")
                        .join())
        : "";
  }

  private String read(String namespace, String pod) {
    return lastStep(
        client
            .pods()
            .inNamespace(namespace)
            .withName(pod)
            .inContainer(PodTemplate.CONTAINER)
            .limitBytes(MAX_BYTES)
            .tailingLines(TAIL_LINES)
            .withReadyWaitTimeout(0)
            .getLog());
  }

  static String lastStep(String log) {
    return LINE.matcher(log)
        .results()
        .map(line -> ": " + line.group(1))
        .reduce("", (_, last) -> last);
  }
}
