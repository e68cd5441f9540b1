package io.kvorum.operator.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What the owner of a resource reads, where `ctl` has advised a flag.
final class JobFieldsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          RESTORE  | s3://a holds several clusters; choose a cluster ID (--cluster-id): c1, c2 | s3://a holds several clusters; choose a cluster ID (spec.bootstrap.restore.clusterID): c1, c2
          RESTORE  | the newest is 7 (--revision 7)                          | the newest is 7 (spec.bootstrap.restore.at.revision: 7)
          IN_PLACE | x is missing; to restore the earlier users, set --old-accounts | x is missing; to restore the earlier users, set spec.restore.accounts to Old
          RECOVERY | x is missing; to restore the earlier users, set --old-accounts | x is missing; to restore the earlier users, set spec.recoverQuorum.savePolicy to Never
          RESTORE  | x does not exist; `ctl backup list` shows them          | x does not exist
          RESTORE  | missing hash but --skip-hash-check=false: it was copied (then use --skip-hash-check) | missing hash: it was copied
          BACKUP   | cannot write to /w: full; choose another --work-dir     | cannot write to /w: full; choose another spec.job.workVolume
          BACKUP   | forked. To go on, set --supersede=a-1/3/4,b-2/1/9 --supersede-by=c-1 | forked. To go on, set the schedule's spec.supersede to {timelines: [a-1/3/4,b-2/1/9], by: c-1}
          BACKUP   | take this one over (--adopt) if that owner is gone  | take this one over if that owner is gone
          BACKUP   | s3://a--b/c: denied; try --a-later-flag; ask its owner  | s3://a--b/c: denied; ask its owner
          BACKUP   | Job j failed: x; see kubectl describe job j -n team     | Job j failed: x; see kubectl describe job j -n team
          RECOVERY | Job j failed: x; see kubectl describe job j -n team     | Job j failed: x
          RECOVERY | Job j ran out of memory; raise it in job.resources      | Job j ran out of memory; raise it in spec.recoverQuorum.job.resources
          RECOVERY | 301; set the region to eu-1                             | 301; set spec.recoverQuorum.saveTo.s3.region to eu-1
          BACKUP   | set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, or give the Pod a workload identity | set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN in the Secret of spec.destination.azure.credentialsSecretRef, or give the Pod a workload identity by the ServiceAccount in spec.job.podTemplate
          BACKUP   | found none; set GCS_SERVICE_ACCOUNT_KEY                 | found none; set spec.destination.gcs.credentialsSecretRef
          IN_PLACE | GCS_SERVICE_ACCOUNT_KEY is not the key                  | key.json in the Secret of spec.restore.destination.gcs.credentialsSecretRef is not the key
          RECOVERY | no data in /d: --data-dir is the directory with member/ | no data in /d
          """)
  void advice_namesFields(JobFields fields, String message, String expected) {
    assertThat(fields.translate(message)).isEqualTo(expected);
  }
}
