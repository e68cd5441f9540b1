package io.kvorum.operator.jobs;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KeyToPathBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimTemplate;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.JobSpec;
import io.kvorum.crds.SecretKeyRef;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPatch;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Builds a Job that runs one command of `ctl`. The command writes its result to the container's
/// termination message, where [Jobs] reads it.
public final class CtlJob {

  /// An empty directory that the command may fill, for `--work-dir`.
  public static final String WORK_DIR = "/var/lib/kvorum-work";

  /// The exit code with which `ctl` reports a failure, after its own retries.
  static final int REPORTED_FAILURE = 1;

  private static final Logger LOG = LoggerFactory.getLogger(CtlJob.class);
  private static final String CLAIMS = "/mnt/claims/";
  private static final String CLIENT_TLS_MOUNT = "/etc/kvorum/tls/client";
  private static final String S3_CA_MOUNT = "/etc/kvorum/tls/s3";
  private static final Duration DEFAULT_DEADLINE = Duration.ofHours(2);

  /// How often Kubernetes replaces a Pod that was killed or evicted.
  private static final int BACKOFF_LIMIT = 3;

  /// A Job's name becomes a label value, which has at most 63 characters.
  private static final int NAME_LENGTH = 63;

  private static final int UID_LENGTH = 8;

  private final ClusterSettings settings;
  private final JobPod pod;
  private final List<String> command = new ArrayList<>();
  private final List<String> flags = new ArrayList<>();
  private final List<EnvVar> variables = new ArrayList<>();
  private final List<Volume> volumes = new ArrayList<>();
  private final List<VolumeMount> mounts = new ArrayList<>();

  /// The fields with which a user chose a claim or a Secret for the Job.
  private final List<String> choices = new ArrayList<>();

  private @Nullable List<String> etcdCommand;
  private boolean hasDefaultClaim;
  private Consumer<PodSpec> placement = _ -> {};

  /// The labels that say how the Job was placed.
  private final Map<String, String> placedBy = new TreeMap<>();

  /// Starts a Job for a cluster. `command` is what follows `ctl`, such as `backup` and a URI.
  public CtlJob(ClusterSettings settings, @Nullable JobSpec options, List<String> command) {
    this.settings = settings;
    this.pod = new JobPod(settings, options);
    this.command.addAll(command);
    mount(new VolumeBuilder().withName("tmp").withNewEmptyDir().endEmptyDir(), "/tmp", false);
    mount(workVolume(pod.setting(JobSpec::workVolume).orElse(null)), WORK_DIR, false);
  }

  /// A name that differs for each owner, even for two owners that had the same name.
  ///
  /// @param purpose one short word, such as `backup`
  public static String name(HasMetadata owner, String purpose) {
    String uid = owner.getMetadata().getUid();
    String end = "-" + purpose + "-" + uid.substring(0, Math.min(UID_LENGTH, uid.length()));
    String name = owner.getMetadata().getName().replace('.', '-');
    return name.substring(0, Math.min(name.length(), NAME_LENGTH - end.length())) + end;
  }

  /// The destination as the command sees it. It has no slash at the end.
  public static String uri(BackupDestination destination) {
    BackupDestination.S3 s3 = destination.s3();
    if (s3 != null) {
      return joined("s3://" + s3.bucket(), s3.prefix());
    }
    BackupDestination.Azure azure = destination.azure();
    if (azure != null) {
      return joined("azure://" + azure.account() + "/" + azure.container(), azure.prefix());
    }
    BackupDestination.Gcs gcs = destination.gcs();
    if (gcs != null) {
      return joined("gs://" + gcs.bucket(), gcs.prefix());
    }
    BackupDestination.Claim volume = Objects.requireNonNull(destination.volume());
    return joined(CLAIMS + volume.claimName(), volume.subPath());
  }

  /// The name under which a schedule owns its backups.
  public static String owner(ObjectMeta schedule) {
    return "StoreBackupSchedule/" + schedule.getNamespace() + "/" + schedule.getName();
  }

  /// What tells one destination from another. Credentials are no part of it.
  public static String location(BackupDestination destination) {
    String endpoint = destination.s3() == null ? null : destination.s3().endpoint();
    if (destination.azure() != null) {
      endpoint = destination.azure().endpoint();
    }
    if (destination.gcs() != null) {
      endpoint = destination.gcs().endpoint();
    }
    return uri(destination) + (endpoint == null ? "" : " at " + endpoint.replaceFirst("/$", ""));
  }

  private static String joined(String top, @Nullable String path) {
    return (top + "/" + Objects.requireNonNullElse(path, "")).replaceFirst("/$", "");
  }

  /// How long the Job may take. `ctl` ends a run that has stalled sooner.
  public Duration deadline() {
    return pod.setting(JobSpec::activeDeadlineSeconds)
        .map(Duration::ofSeconds)
        .orElse(DEFAULT_DEADLINE.multipliedBy(settings.sizeFactor()));
  }

  /// Puts [#WORK_DIR] on a claim, if the store is large and Kubernetes would grant one now. A Job
  /// that may wait forever is worse than one that may fill its node.
  public void maybeClaimWorkVolume(KubernetesClient client) {
    Optional<Volume> claimed =
        WorkVolumes.claim(settings)
            .filter(_ -> !pod.setsWorkVolume())
            .map(wanted -> workVolume(wanted).build())
            .filter(volume -> isGranted(client, volume.getEphemeral().getVolumeClaimTemplate()));
    claimed.ifPresent(volume ->
        volumes.replaceAll(each -> JobPod.WORK_VOLUME.equals(each.getName()) ? volume : each));
    hasDefaultClaim = claimed.isPresent();
  }

  /// The dry run passes ResourceQuotas and admission policies, and names the default class.
  private boolean isGranted(KubernetesClient client, PersistentVolumeClaimTemplate template) {
    Naming naming = settings.naming();
    PersistentVolumeClaim claim =
        new PersistentVolumeClaimBuilder()
            .withNewMetadataLike(template.getMetadata())
            .withNamespace(naming.namespace())
            .withGenerateName(naming.cluster() + "-work-")
            .endMetadata()
            .withSpec(template.getSpec())
            .build();
    boolean hasOtherClaim =
        podSpec().spec().getVolumes().stream()
            .anyMatch(each -> each.getPersistentVolumeClaim() != null);
    try {
      return Optional.ofNullable(
              client.resource(claim).dryRun().create().getSpec().getStorageClassName())
          .filter(name -> !name.isEmpty())
          .map(name -> client.resources(StorageClass.class).withName(name).get())
          .filter(storage -> WorkVolumes.suits(storage, hasOtherClaim))
          .isPresent();
    } catch (KubernetesClientException e) {
      LOG.warn("a Job gets an emptyDir instead of a work volume: {}", ApiRejection.message(e));
      return false;
    }
  }

  /// Adds `--name=value`, unless the value is null. As one argument, no value can become a flag.
  public void flag(String name, @Nullable Object value) {
    if (value != null) {
      flags.add("--" + name + "=" + value);
    }
  }

  /// Adds the flags, credentials and volumes that the command needs to reach [#uri].
  public void reach(BackupDestination destination) {
    if (destination.azure() != null) {
      reach(destination.azure());
      return;
    }
    if (destination.gcs() != null) {
      reach(destination.gcs());
      return;
    }
    BackupDestination.S3 s3 = destination.s3();
    if (s3 == null) {
      String claim = Objects.requireNonNull(destination.volume()).claimName();
      mountClaim("destination", claim, CLAIMS + claim, false);
      // Another Job may run as another user.
      variables.add(new EnvVar("KVORUM_BACKUP_GROUP_ACCESS", "true", null));
      choices.add("destination.volume");
      return;
    }
    flag("s3-endpoint", s3.endpoint());
    flag("s3-region", s3.region());
    flag(
        "s3-path-style",
        s3.addressingStyle() == BackupDestination.AddressingStyle.PATH ? true : null);
    flag("s3-kms-key", s3.kmsKeyID());
    for (String key : List.of("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")) {
      if (s3.credentialsSecretRef() != null) {
        variable(key, s3.credentialsSecretRef().name(), key, false);
      }
    }
    if (s3.caSecretRef() != null) {
      mountSecret("s3-ca", s3.caSecretRef().name(), S3_CA_MOUNT, List.of("ca.crt"));
      flag("s3-cacert", S3_CA_MOUNT + "/ca.crt");
    }
  }

  /// The Secret's keys are fixed: a SAS token is sent as it is, so a free choice would let a user
  /// send any Secret to an endpoint.
  private void reach(BackupDestination.Azure azure) {
    if (azure.endpoint() != null) {
      variables.add(new EnvVar("AZURE_STORAGE_SERVICE_ENDPOINT", azure.endpoint(), null));
      choices.add("destination.azure.endpoint");
    }
    if (azure.credentialsSecretRef() == null) {
      // AKS gives a token only to Pods with this label.
      pod.label("azure.workload.identity/use", "true");
      return;
    }
    for (String key : List.of("AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN")) {
      variable(key, azure.credentialsSecretRef().name(), key, true);
    }
  }

  /// The key is not mounted as `GOOGLE_APPLICATION_CREDENTIALS`, because such a file can name
  /// commands to run and URLs to call. From the variable `ctl` takes only a service account's key.
  private void reach(BackupDestination.Gcs gcs) {
    if (gcs.endpoint() != null) {
      // The endpoint gets the Job's access token.
      variables.add(new EnvVar("GCS_ENDPOINT", gcs.endpoint(), null));
      choices.add("destination.gcs.endpoint");
    }
    if (gcs.credentialsSecretRef() != null) {
      variable("GCS_SERVICE_ACCOUNT_KEY", gcs.credentialsSecretRef().name(), "key.json", false);
    }
  }

  /// Adds the endpoints of these members, and the credentials for backups.
  ///
  /// @param clusterId empty if it is unknown. A member's name may still lead to another cluster.
  public void connect(List<String> members, String clusterId) {
    flag("expect-cluster-id", clusterId.isEmpty() ? null : clusterId);
    if (settings.hasAdminPort()) {
      connectToAdminPorts(members, BuiltInUser.BACKUP.username(), PodTemplate.BACKUP_PASSWORD);
      return;
    }
    Naming naming = settings.naming();
    Scheme scheme = settings.scheme(Plane.CLIENT);
    flag(
        "endpoints",
        members.stream()
            .map(each -> naming.clientUrl(each, scheme))
            .collect(Collectors.joining(",")));
    String own = naming.secretOf(BuiltInUser.BACKUP);
    if (settings.requiresClientCertificates()) {
      // Only its own CA gives the operator a certificate other than the members'.
      boolean hasOwn = settings.tls(Plane.CLIENT).source() == TlsSpec.Source.OPERATOR;
      trust(hasOwn ? own : Plane.CLIENT.bundle(naming), MemberEndpoint.Certificates.KEYS);
      flag("cert", CLIENT_TLS_MOUNT + "/tls.crt");
      flag("key", CLIENT_TLS_MOUNT + "/tls.key");
    } else if (scheme == Scheme.HTTPS) {
      trust(Plane.CLIENT.bundle(naming), List.of("ca.crt"));
    }
    // The operator may have no right to make that Secret.
    variable("ETCDCTL_USER", own, "username", true);
    variable("ETCDCTL_PASSWORD", own, "password", true);
  }

  /// Adds the admin ports of these members, and the password under this key of the peer bundle.
  public void connectToAdminPorts(List<String> members, String user, String passwordKey) {
    Naming naming = settings.naming();
    flag("endpoints", members.stream().map(naming::adminUrl).collect(Collectors.joining(",")));
    trust(Plane.PEER.bundle(naming), List.of("ca.crt"));
    flag("user", user);
    variable("ETCDCTL_PASSWORD", Plane.PEER.bundle(naming), passwordKey, false);
  }

  private void trust(String secret, List<String> keys) {
    mountSecret("client-tls", secret, CLIENT_TLS_MOUNT, keys);
    flag("cacert", CLIENT_TLS_MOUNT + "/ca.crt");
  }

  /// Adds the flags and Secrets that the command needs to read the source of an import.
  public void reach(BootstrapSpec.Import source) {
    flag("source-user", source.passwordSecretRef() == null ? null : source.username());
    mountKey("source-password-file", source.passwordSecretRef());
    mountPem("source-cacert", source.caSecretRef(), "ca.crt");
    mountPem("source-cert", source.certSecretRef(), "tls.crt");
    mountPem("source-key", source.keySecretRef(), "tls.key");
  }

  private void mountPem(String flag, BootstrapSpec.@Nullable PemRef pem, String defaultKey) {
    if (pem != null) {
      mountKey(
          flag, new SecretKeyRef(pem.name(), Objects.requireNonNullElse(pem.key(), defaultKey)));
    }
  }

  /// Makes a restore end root's password and enable authentication, and gives the operator access.
  public void resetAccounts() {
    String path = "/etc/kvorum/operator";
    mountSecret(
        "operator-password",
        settings.naming().secretOf(BuiltInUser.OPERATOR),
        path,
        List.of("password"));
    flag("operator-password-file", path + "/password");
  }

  private void mountKey(String flag, @Nullable SecretKeyRef secret) {
    if (secret != null) {
      choices.add("the Secrets of importFrom");
      mountSecret(flag, secret.name(), "/etc/kvorum/" + flag, List.of(secret.key()));
      flag(flag, "/etc/kvorum/" + flag + "/" + secret.key());
    }
  }

  /// Runs a command of upstream etcd's image after `ctl`, with the same volumes.
  public void thenInEtcdImage(List<String> words) {
    etcdCommand = words;
  }

  /// Mounts a claim that the operator chose, such as a member's.
  public void mountClaim(String volume, String claim, String path, boolean readOnly) {
    mount(
        new VolumeBuilder()
            .withName(volume)
            .withNewPersistentVolumeClaim(claim, readOnly ? true : null),
        path,
        readOnly);
  }

  /// Keeps a Job that reads a member's volume on the nodes that can have that volume.
  public void placeOnNodesOfMembers() {
    placement = spec -> MemberPlacement.onNodesOfMembers(spec, settings);
  }

  /// Places a Job that fills a member's volume where that member can run. See [MemberPlacement].
  ///
  /// @param nodesOfOldMembers the nodes on which a member will make room for the new one
  public void placeAsMember(List<String> nodesOfOldMembers) {
    List<String> nodes =
        MemberPlacement.isSmaller(podSpec().spec(), settings.podSpec())
            ? nodesOfOldMembers
            : List.of();
    placement = spec -> MemberPlacement.asMember(spec, settings, nodes);
    placedBy.put(Labels.TEMPLATE, settings.desired().templates().https());
    if (!nodes.isEmpty()) {
      placedBy.put(Labels.BESIDE_MEMBER, "true");
    }
  }

  /// Why the operator's limits forbid the Job, or its template cannot be used.
  public Optional<String> rejection() {
    PodPolicy policy = settings.policy();
    PodPatch patched = podSpec();
    return policy
        .rejectionOfOverrides(Stream.concat(pod.overrides(), choices.stream().distinct()).toList())
        .or(() -> Optional.ofNullable(patched.fault()))
        .or(() -> policy.rejectionOfImages(patched.spec()));
  }

  private PodPatch podSpec() {
    PodPatch patched =
        pod.spec(
            new ContainerBuilder()
                .withArgs(arguments())
                .withEnv(variables)
                .withVolumeMounts(mounts)
                .build(),
            volumes);
    placement.accept(patched.spec());
    if (etcdCommand != null) {
      Container ctl = patched.spec().getContainers().getFirst();
      patched.spec().getInitContainers().add(ctl);
      patched
          .spec()
          .getContainers()
          .set(
              0,
              ctl.edit()
                  .withName(JobMapper.ETCD_CONTAINER)
                  .withImage(settings.image())
                  .withCommand(etcdCommand)
                  .withArgs(List.of())
                  .withEnv(List.of())
                  .withTerminationMessagePolicy("FallbackToLogsOnError")
                  .build());
    }
    return patched;
  }

  /// Builds only the Pod, without a name or an owner.
  public Pod pod() {
    return new PodBuilder().withMetadata(pod.metadata()).withSpec(podSpec().spec()).build();
  }

  /// Builds the Job. Kubernetes deletes it with its owner.
  public Job build(HasMetadata owner, String name) {
    return new JobBuilder()
        .withNewMetadataLike(inherited())
        .withName(name)
        .withNamespace(settings.naming().namespace())
        .addToLabels(Labels.JOB_OF, settings.naming().cluster())
        .addToLabels(Labels.OWNER_UID, owner.getMetadata().getUid())
        .addToLabels(hasDefaultClaim ? Map.of(Labels.DEFAULT_CLAIM, "true") : Map.of())
        .addToLabels(placedBy)
        .withOwnerReferences(reference(owner))
        .endMetadata()
        .withNewSpec()
        .withBackoffLimit(BACKOFF_LIMIT)
        .withActiveDeadlineSeconds(deadline().toSeconds())
        .withNewPodFailurePolicy()
        .addNewRule()
        .withAction("FailJob")
        .withNewOnExitCodes()
        .withOperator("In")
        .withValues(REPORTED_FAILURE)
        .endOnExitCodes()
        .endRule()
        .endPodFailurePolicy()
        .withNewTemplate()
        .withMetadata(pod.metadata())
        .withSpec(podSpec().spec())
        .endTemplate()
        .endSpec()
        .build();
  }

  /// The reference that makes an object the controller of another.
  public static OwnerReference reference(HasMetadata owner) {
    return new OwnerReferenceBuilder()
        .withApiVersion(owner.getApiVersion())
        .withKind(owner.getKind())
        .withName(owner.getMetadata().getName())
        .withUid(owner.getMetadata().getUid())
        .withController(true)
        .withBlockOwnerDeletion(false)
        .build();
  }

  /// Kubernetes would replace `$(NAME)` in an argument with a variable, such as a secret key.
  private List<String> arguments() {
    return Stream.of(command, flags, List.of("--result-file=/dev/termination-log"))
        .flatMap(List::stream)
        .map(argument -> argument.replace("$", "$$"))
        .toList();
  }

  private void variable(String name, String secret, String key, boolean isOptional) {
    variables.add(
        new EnvVarBuilder()
            .withName(name)
            .withNewValueFrom()
            .withNewSecretKeyRef(key, secret, isOptional ? true : null)
            .endValueFrom()
            .build());
  }

  private void mountSecret(String name, @Nullable String secret, String path, List<String> keys) {
    mount(
        new VolumeBuilder()
            .withName(name)
            .withNewSecret()
            .withSecretName(secret)
            .withItems(
                keys.stream()
                    .map(key -> new KeyToPathBuilder().withKey(key).withPath(key).build())
                    .toList())
            .endSecret(),
        path,
        true);
  }

  private void mount(VolumeBuilder volume, String path, boolean readOnly) {
    volumes.add(volume.build());
    mounts.add(
        new VolumeMountBuilder()
            .withName(volume.getName())
            .withMountPath(path)
            .withReadOnly(readOnly ? true : null)
            .build());
  }

  private ObjectMeta inherited() {
    return Labels.inherit(new ObjectMeta(), settings.inheritedMetadata());
  }

  private VolumeBuilder workVolume(JobSpec.@Nullable WorkVolume asked) {
    VolumeBuilder volume = new VolumeBuilder().withName(JobPod.WORK_VOLUME);
    if (asked == null) {
      return volume.withNewEmptyDir().endEmptyDir();
    }
    return volume
        .withNewEphemeral()
        .withNewVolumeClaimTemplate()
        .withMetadata(inherited())
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withStorageClassName(asked.storageClassName())
        .withNewResources()
        .addToRequests("storage", asked.size())
        .endResources()
        .endSpec()
        .endVolumeClaimTemplate()
        .endEphemeral();
  }
}
