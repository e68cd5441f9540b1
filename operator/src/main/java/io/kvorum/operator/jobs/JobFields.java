package io.kvorum.operator.jobs;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The fields from which a Job was made. `ctl` knows nothing of Kubernetes and advises flags, which
/// the owner of a resource cannot set. This puts the fields in their place.
public enum JobFields {
  BACKUP("spec.", "destination", true),
  DELETION("spec.", "destination", false),
  RESTORE("spec.bootstrap.restore.", "destination", true),
  IN_PLACE("spec.restore.", "destination", false),
  RECOVERY("spec.recoverQuorum.", "saveTo", false);

  /// In `field`, `%1$s` is the path of the Job's fields, and `%2$s` that of the destination.
  private record Advice(String regex, String field) {}

  private static final List<Advice> ADVICE =
      List.of(
          new Advice("(?<= )job\\.(?=image|resources|activeDeadlineSeconds)", "%1$sjob."),
          new Advice("--work-dir", "%1$sjob.workVolume"),
          new Advice("use a newer ctl", "set %1$sjob.image to a newer version"),
          new Advice("raise the memory limit", "$0 in %1$sjob.resources"),
          new Advice("\\(--cluster-id\\)", "(%1$sclusterID)"),
          new Advice("set --old-accounts", "set %1$saccounts to Old"),
          new Advice("\\(--revision ", "(%1$sat.revision: "),
          new Advice(
              "--supersede=(\\S+) --supersede-by=([\\w-]+)",
              "the schedule's spec.supersede to {timelines: [$1], by: $2}"),
          new Advice("say so( there)? \\(--drill\\)", "set the schedule's spec.purpose to Drill$1"),
          new Advice("--hold-bytes", "spec.deltas.maxHeldHistory of the schedule"),
          new Advice(" but --skip-hash-check=false", ""),
          new Advice("^--endpoints names", "the Job has reached"),
          new Advice(
              "give the address that `ctl backup` was given", "set %2$s as it was for the backups"),
          new Advice("Compare the members with `[^`]*`", "Follow the runbook KvorumBackupDamaged"),
          new Advice("--s3-cacert", "%2$s.s3.caSecretRef"),
          new Advice("give the CA that signed it", "$0 in %2$s.s3.caSecretRef"),
          new Advice(
              "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
              "set %2$s.s3.credentialsSecretRef"),
          new Advice("check AWS_\\w+", "$0 in the Secret of %2$s.s3.credentialsSecretRef"),
          new Advice(
              "set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN",
              "$0 in the Secret of %2$s.azure.credentialsSecretRef"),
          new Advice("set GCS_SERVICE_ACCOUNT_KEY", "set %2$s.gcs.credentialsSecretRef"),
          new Advice(
              "GCS_SERVICE_ACCOUNT_KEY", "key.json in the Secret of %2$s.gcs.credentialsSecretRef"),
          new Advice(
              "give the Pod a workload identity",
              "$0 by the ServiceAccount in %1$sjob.podTemplate"),
          new Advice("set the region", "set %2$s.s3.region"),
          new Advice("use path style", "set %2$s.s3.addressingStyle to Path"),
          new Advice("(the )?path style", "%2$s.s3.addressingStyle"),
          new Advice(" \\((then use )?--[^)]*\\)", ""));

  private static final Pattern CLAUSES = Pattern.compile("(?=[;:.] )");
  private static final Pattern ABOUT_CTL = Pattern.compile("^[;:.].*( --[a-z]|[`']ctl )");

  private final String path;
  private final String destination;

  /// Whether a failed Job stays, so that it can be looked at.
  private final boolean keepsJob;

  JobFields(String path, String destination, boolean keepsJob) {
    this.path = path;
    this.destination = destination;
    this.keepsJob = keepsJob;
  }

  /// A Job's message in terms of the fields. Advice that the owner cannot follow is left out.
  public String translate(String message) {
    // A recovery asks an archive for the accounts only if it saves the survivor there.
    String text =
        this == RECOVERY
            ? message.replace("set --old-accounts", "set " + path + "savePolicy to Never")
            : message;
    for (Advice advice : ADVICE) {
      text = text.replaceAll(advice.regex(), advice.field().formatted(path, path + destination));
    }
    return Stream.of(CLAUSES.split(text, -1))
        .filter(clause -> !ABOUT_CTL.matcher(clause).find())
        .filter(clause -> keepsJob || !clause.startsWith("; see kubectl "))
        .collect(Collectors.joining());
  }
}
