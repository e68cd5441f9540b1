package io.kvorum.node.agent.backupjob;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.Destinations;
import io.kvorum.node.backup.destination.S3Options;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// The flags that the archive's commands share, and what they mean.
record ArchiveFlags(FlagValues values) {

  static final List<FlagSpec> COMMON =
      List.of(
          FlagSpec.text("s3-endpoint", "", "the URL of an S3 API other than AWS's"),
          FlagSpec.text("s3-region", "", "the bucket's region (default AWS_REGION, or us-east-1)"),
          FlagSpec.toggle("s3-path-style", "put the bucket in the URL's path, as MinIO needs"),
          FlagSpec.text("s3-cacert", "", "verify the S3 API with these CA certificates (PEM)"),
          FlagSpec.text("s3-kms-key", "", "encrypt new objects with this KMS key"),
          FlagSpec.text("result-file", "", "write the result or the error to this file as JSON"));

  static final FlagSpec WORK_DIR =
      FlagSpec.text("work-dir", "", "where files are kept during the run (default /tmp)");

  static final FlagSpec CLUSTER_ID =
      FlagSpec.text("cluster-id", "", "the cluster's ID or timeline, if the newest is unclear");

  static final FlagSpec EXPECT_CLUSTER_ID =
      FlagSpec.text("expect-cluster-id", "", "use only a member of the cluster with this ID");

  static final FlagSpec WRITER =
      FlagSpec.text("writer", "", "tells the cluster from its clones; each gets its own timeline");

  static final FlagSpec SITE =
      FlagSpec.text("site", "", "with --writer: a place that has one cluster at a time");

  static final FlagSpec ANCESTORS =
      FlagSpec.list(
          "ancestors", "", "each restore's \"ancestor\", and the writer's former cluster IDs");

  static final List<FlagSpec> SAVING =
      List.of(
          WORK_DIR,
          EXPECT_CLUSTER_ID,
          FlagSpec.text("owner", "", "claim the cluster's directory; other owners are rejected"),
          WRITER,
          SITE,
          FlagSpec.toggle(
              "drill", "restores pass over this timeline, until a run has --drill=false"),
          ANCESTORS,
          FlagSpec.list(
              "supersede", "", "give up each TIMELINE/SEQUENCE/REVISION, unless it has grown"),
          FlagSpec.text(
              "supersede-by", "", "with --supersede: only if the cluster has this timeline"),
          FlagSpec.toggle("adopt", "with --owner: replace the directory's owner"),
          FlagSpec.text("id", "", "if a run with this ID has finished, only report its backup"),
          FlagSpec.number(
              "hold-bytes",
              "let the store keep this much unsaved history (default 0; 1 GiB with --delta)"),
          FlagSpec.number("keep-last", "keep this many of the newest full backups"),
          FlagSpec.duration("max-age", "0", "keep the full backups up to this age, such as 168h"),
          FlagSpec.number("keep-hourly", "keep the newest full backup of this many hours"),
          FlagSpec.number("keep-daily", "keep the newest full backup of this many days"),
          FlagSpec.number("keep-weekly", "keep the newest full backup of this many weeks"),
          FlagSpec.number("keep-monthly", "keep the newest full backup of this many months"));

  Destination open(String uri) {
    String caFile = optional("s3-cacert");
    var options =
        new S3Options(
            optional("s3-endpoint"),
            optional("s3-region"),
            values.on("s3-path-style"),
            caFile == null ? null : Path.of(caFile),
            optional("s3-kms-key"));
    try {
      return Destinations.open(uri, options);
    } catch (IllegalArgumentException e) {
      throw invalid(String.valueOf(e.getMessage()));
    }
  }

  private @Nullable String optional(String name) {
    return values.text(name).isEmpty() ? null : values.text(name);
  }

  Path workDirectory() {
    String given = values.text("work-dir");
    return Path.of(given.isEmpty() ? System.getProperty("java.io.tmpdir") : given);
  }

  /// A cluster's ID or a timeline as directories are named, or empty.
  String clusterId(String flag) {
    String text = values.text(flag).toLowerCase(Locale.ROOT).replaceFirst("^0+(?=\\w)", "");
    if (!text.isEmpty() && !Timeline.NAME.matcher(text).matches()) {
      throw invalid(
          "--%s must be up to 16 hex digits or a timeline, as `ctl backup list` shows it, not \"%s\""
              .formatted(flag, values.text(flag)));
    }
    return text;
  }

  /// The cluster that `--endpoints` must lead to; 0 for any.
  long expectedClusterId() {
    String id = clusterId(EXPECT_CLUSTER_ID.name()).replaceFirst("-.*", "");
    return id.isEmpty() ? 0 : Long.parseUnsignedLong(id, 16);
  }

  /// The name of a backup. It may be given as the path of its manifest or its data.
  String backupName(String flag) {
    return values.text(flag).replaceAll("^.*/|\\.(json|db|gz)$", "");
  }

  BackupRequest request(long defaultHoldBytes) {
    if (values.on("adopt") && values.text("owner").isEmpty()) {
      throw invalid("--adopt needs --owner");
    }
    if (values.isSet("supersede") != values.isSet("supersede-by")) {
      throw invalid("--supersede and --supersede-by need each other");
    }
    Duration maxAge = values.duration("max-age");
    if (maxAge.isNegative()) {
      throw invalid("--max-age must not be negative");
    }
    return new BackupRequest(
        new BackupManifest.Labels(values.text("owner"), values.text("id")),
        new ArchiveWriter(
            values.text("writer"),
            values.text("site"),
            purpose(),
            values.list("ancestors"),
            values.list("supersede"),
            values.text("supersede-by")),
        values.on("adopt"),
        values.isSet("hold-bytes") ? count("hold-bytes") : defaultHoldBytes,
        BackupRequest.DELTA_BYTES,
        new RetentionPolicy(
            count("keep-last"),
            maxAge,
            count("keep-hourly"),
            count("keep-daily"),
            count("keep-weekly"),
            count("keep-monthly")));
  }

  private ArchiveWriter.Purpose purpose() {
    if (!values.isSet("drill")) {
      return ArchiveWriter.Purpose.UNSTATED;
    }
    return values.on("drill") ? ArchiveWriter.Purpose.DRILL : ArchiveWriter.Purpose.PRODUCTION;
  }

  long count(String name) {
    if (values.number(name) < 0) {
      throw invalid("--%s must not be negative".formatted(name));
    }
    return values.number(name);
  }

  static ArchiveException invalid(String message) {
    return new ArchiveException(Reason.INVALID_ARGUMENT, message);
  }
}
