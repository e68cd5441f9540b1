package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.TailPrettyLoggable;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.cluster.OperationMapper;
import io.kvorum.operator.kubernetes.OperatorVersion;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.Labels;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `kubectl kvorum report`.
@Command(
    name = "report",
    description = {
      "Write a ZIP file for a bug report.",
      "The file contains the cluster's objects, events and logs, and the operator's"
          + " logs. Secrets are not read. Variables and flags that look like secrets are"
          + " redacted."
    })
final class ReportCommand implements Runnable {

  /// The limit on log lines per container, so that a report stays small enough to attach.
  private static final int MOST_LINES = 10_000;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Name of the StoreCluster. Optional if the namespace has only one.")
  @Nullable String name;

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description = "File to create. Default: kvorum-CLUSTER-TIME.zip.")
  @Nullable Path file;

  private final PluginClient api;
  private final PrintWriter out;
  private final Redaction redaction = new Redaction();
  private final Map<String, String> files = new TreeMap<>();
  private final List<String> missing = new ArrayList<>();

  ReportCommand(PluginClient api, PrintWriter out) {
    this.api = api;
    this.out = out;
  }

  @Override
  public void run() {
    StoreCluster cluster = api.cluster(name);
    Instant now = Instant.now();
    collect(cluster, now);
    String time = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").format(now.atZone(ZoneOffset.UTC));
    Path zip =
        file != null
            ? file
            : Path.of("kvorum-%s-%s.zip".formatted(PluginClient.name(cluster), time));
    write(zip);
    out.printf("%s contains %d files. Review them before you share it.%n", zip, files.size());
    if (!missing.isEmpty()) {
      out.println("Some data could not be read. See missing.txt in the archive.");
    }
  }

  private void collect(StoreCluster cluster, Instant now) {
    addObjects("storecluster", () -> List.of(cluster));
    var operations = addObjects("storeoperations", () -> api.operations(cluster));
    var schedules = addObjects("storebackupschedules", () -> api.schedules(cluster));
    var backups = addObjects("storebackups", () -> api.backups(cluster));
    files.put(
        "status.txt",
        StatusView.of(cluster, OperationMapper.requests(operations))
            .with(schedules, List.of())
            .asOf(cluster, now)
            .text(now));
    for (Class<? extends HasMetadata> type :
        List.of(
            StoreMember.class,
            StoreState.class,
            PersistentVolumeClaim.class,
            Service.class,
            ConfigMap.class,
            PodDisruptionBudget.class)) {
      addObjects(HasMetadata.getPlural(type), () -> api.objects(type, cluster));
    }
    var jobs = addObjects("jobs/jobs", () -> ofJobs(Job.class, cluster));
    var jobPods = addObjects("jobs/pods", () -> ofJobs(Pod.class, cluster));
    jobPods.forEach(pod -> addLogs("jobs/logs", pod));
    Set<String> related =
        Stream.<List<? extends HasMetadata>>of(schedules, backups, jobs, jobPods)
            .flatMap(List::stream)
            .map(PluginClient::name)
            .collect(Collectors.toSet());
    addObjects("events", () -> events(cluster, related));
    addObjects("pods", () -> api.objects(Pod.class, cluster)).forEach(pod -> addLogs("logs", pod));
    addObjects("operator/pods", this::operators).forEach(pod -> addLogs("operator/logs", pod));
    add(
        "versions.txt",
        () ->
            "kubectl kvorum %s\nKubernetes %s\n"
                .formatted(
                    OperatorVersion.get(), api.client().getKubernetesVersion().getGitVersion()));
    if (!missing.isEmpty()) {
      files.put("missing.txt", String.join("\n", missing) + "\n");
    }
  }

  private <T extends HasMetadata> List<T> ofJobs(Class<T> type, StoreCluster cluster) {
    return api.client()
        .resources(type)
        .inNamespace(api.namespace())
        .withLabel(Labels.JOB_OF, PluginClient.name(cluster))
        .list()
        .getItems();
  }

  /// The Events of the cluster, of its members' Pods and claims, including former members, and of
  /// the related objects.
  private List<Event> events(StoreCluster cluster, Set<String> related) {
    var naming = new Naming(PluginClient.name(cluster), api.namespace());
    return api.client().v1().events().inNamespace(naming.namespace()).list().getItems().stream()
        .filter(event -> {
          String about = String.valueOf(event.getInvolvedObject().getName());
          return about.equals(naming.cluster())
              || naming.serial(about).isPresent()
              || related.contains(about);
        })
        .toList();
  }

  private List<Pod> operators() {
    return api.client()
        .pods()
        .inAnyNamespace()
        .withLabelSelector(StatusView.OPERATOR_LABELS)
        .list()
        .getItems();
  }

  private <T extends HasMetadata> List<T> addObjects(String what, Supplier<List<T>> reading) {
    var found = new ArrayList<T>();
    add(
        what + ".yaml",
        () -> {
          found.addAll(reading.get());
          var text = new StringBuilder();
          var format = api.client().getKubernetesSerialization();
          for (T object : found) {
            JsonNode tree = format.convertValue(object, JsonNode.class);
            redaction.hide(tree);
            text.append(format.asYaml(tree));
          }
          return text.toString();
        });
    return found;
  }

  private void addLogs(String directory, Pod pod) {
    var containers = new ArrayList<>(pod.getStatus().getInitContainerStatuses());
    containers.addAll(pod.getStatus().getContainerStatuses());
    for (ContainerStatus status : containers) {
      var container =
          api.client()
              .pods()
              .inNamespace(pod.getMetadata().getNamespace())
              .withName(PluginClient.name(pod))
              .inContainer(status.getName());
      String path = "%s/%s/%s".formatted(directory, PluginClient.name(pod), status.getName());
      add(path + ".log", () -> tail(container));
      if (status.getRestartCount() > 0) {
        add(path + ".previous.log", () -> tail(container.terminated()));
      }
    }
  }

  private static String tail(TailPrettyLoggable log) {
    return log.tailingLines(MOST_LINES).withReadyWaitTimeout(0).getLog();
  }

  /// A read error does not abort the report, because reports are needed when things are broken.
  private void add(String path, Supplier<String> reading) {
    try {
      files.put(path, reading.get());
    } catch (KubernetesClientException e) {
      missing.add(path + ": " + api.explain(e));
    }
  }

  private void write(Path zip) {
    try (var archive = new ZipOutputStream(Files.newOutputStream(PrivateFile.create(zip)))) {
      for (var each : files.entrySet()) {
        archive.putNextEntry(new ZipEntry(each.getKey()));
        archive.write(redaction.scrub(each.getValue()).getBytes(StandardCharsets.UTF_8));
      }
    } catch (FileAlreadyExistsException e) {
      throw new PluginException(zip + " already exists; choose another name with --file", e);
    } catch (IOException e) {
      throw new PluginException("cannot write %s: %s".formatted(zip, e), e);
    }
  }
}
