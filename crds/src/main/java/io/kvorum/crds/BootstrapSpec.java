package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `spec.bootstrap`: the data that a new cluster starts with.
@ApiType
@ValidationRule(
    value = "!(has(self.restore) && has(self.importFrom))",
    message = "set only one of restore and importFrom")
public record BootstrapSpec(
    @JsonPropertyDescription("Starts the cluster from a backup.") @Nullable Restore restore,
    @JsonPropertyDescription(
            "Starts the cluster as a standby of a running etcd or Kvorum. It follows that source, and takes no writes until a StoreOperation of type CutOver.")
        @Nullable Import importFrom) {

  static final String ACCOUNTS =
      "Newest takes the users and roles from the newest backup, so that no revoked access comes back. Old takes them from the restored state, which undoes a bad change of users. Default: Newest.";

  /// What a restore does if there is no backup.
  public enum IfEmpty implements ApiName {
    FAIL,
    START_EMPTY
  }

  /// Which users and roles a restore gives the store.
  public enum Accounts implements ApiName {
    NEWEST,
    OLD
  }

  /// A running store, and the means to read it.
  @ApiType
  @ValidationRule(
      value = "has(self.certSecretRef) == has(self.keySecretRef)",
      message = "set both certSecretRef and keySecretRef, or neither")
  public record Import(
      @Required
          @Size(min = 1, max = 9)
          @JsonPropertyDescription(
              "Client URLs of the source, such as http://etcd-0.etcd-headless:2379.")
          List<@Pattern("^https?://[^/, ]+:[0-9]+$") String> endpoints,
      @Default("root")
          @Size(min = 1, max = 256)
          @JsonPropertyDescription(
              "User with which the agents log in to the source. It needs the role root.")
          String username,
      @JsonPropertyDescription("The user's password.") @Nullable SecretKeyRef passwordSecretRef,
      @JsonPropertyDescription("CA certificates of the source. The default key is ca.crt.")
          @Nullable PemRef caSecretRef,
      @JsonPropertyDescription("Client certificate for the source. The default key is tls.crt.")
          @Nullable PemRef certSecretRef,
      @JsonPropertyDescription("Private key of the client certificate. The default key is tls.key.")
          @Nullable PemRef keySecretRef,
      @JsonPropertyDescription(
              "Customizes the Job that copies the source's snapshot, and the agents, which are the Pods that copy its later writes.")
          @Nullable JobSpec job) {}

  /// A PEM file in a Secret of the same namespace.
  @ApiType
  public record PemRef(
      @Required
          @Size(max = 253)
          @Pattern(Api.OBJECT_NAME)
          @JsonPropertyDescription("Name of the Secret.")
          String name,
      @Size(max = 253)
          @Pattern("^[-._A-Za-z0-9]+$")
          @JsonPropertyDescription("Key that holds the PEM file.")
          @Nullable String key) {}

  /// The backup, and the point in it.
  @ApiType
  @ValidationRule(
      value = "has(self.backupRef) != has(self.destination)",
      message = "set exactly one of backupRef and destination")
  @ValidationRule(
      value = "has(self.destination) || !(has(self.clusterID) || has(self.file))",
      message = "clusterID and file need destination")
  @ValidationRule(
      value = "!has(self.file) || !(has(self.clusterID) || has(self.at))",
      message = "a file is restored as it is, without clusterID or at")
  @ValidationRule(
      value =
          "self.ifEmpty == 'Fail' || (has(self.destination) && !has(self.file) && !has(self.at))",
      message = "ifEmpty: StartEmpty needs destination, without file or at")
  public record Restore(
      @JsonPropertyDescription("A StoreBackup in the same namespace.")
          @Nullable ObjectRef backupRef,
      @JsonPropertyDescription("Where the backups are. No object of the old cluster is needed.")
          @Nullable BackupDestination destination,
      @Size(max = 23)
          @Pattern(Api.CLUSTER_ID_OR_TIMELINE)
          @JsonPropertyDescription(
              "ID or timeline of the cluster whose backups to use. Default: the one that has succeeded all others in the destination.")
          @Nullable String clusterID,
      @Size(min = 1, max = 512)
          @Pattern(Api.PATH)
          @JsonPropertyDescription(
              "Path of one file in the destination that etcd or Kvorum saved, such as nightly/snapshot.db.")
          @Nullable String file,
      @JsonPropertyDescription(
              "The state to restore. Default: that of backupRef, or the newest in the destination.")
          @Nullable At at,
      @Default("Fail")
          @JsonPropertyDescription(
              "StartEmpty starts an empty cluster if the destination was read and holds no backup. So one manifest is right on the first day and after a disaster. It has no effect with clusterID.")
          IfEmpty ifEmpty,
      @Default("1000000000")
          @Min(0)
          @Max(Api.LARGEST_BUMP)
          @JsonPropertyDescription(
              "Keeps clients from trusting what they cached before the restore. The revision starts this far above all backups in the destination, and all earlier ones count as compacted. So a watch that resumes fails, and its client reads the keys again. 0 turns that off, and keeps the history. A cluster that starts empty begins at revision 1.")
          Long bumpRevision,
      @JsonPropertyDescription(ACCOUNTS) @Nullable Accounts accounts,
      @JsonPropertyDescription("Customizes the Job that restores. Default: as in backupRef.")
          @Nullable JobSpec job) {}

  /// A point in the history.
  @ApiType
  @ValidationRule(
      value = "has(self.revision) != has(self.time)",
      message = "set exactly one of revision and time")
  public record At(
      @Min(1) @JsonPropertyDescription("The revision to restore.") @Nullable Long revision,
      @JsonPropertyDescription("The time to restore, such as 2026-12-24T18:00:00Z.")
          @Nullable Instant time) {}
}
