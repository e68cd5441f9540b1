package io.kvorum.node.etcdformat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.auth.User;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The hash by which a backup's accounts are recognised.
final class LeasesAndAccountsTest {
  @Test
  void otherPassword_changesTheHash() {
    assertThat(hashWith("revoked")).isNotEqualTo(hashWith("current"));
  }

  @Test
  void enabledAuth_changesTheHash() {
    BackupRow enabled =
        BackupRow.newBuilder()
            .setBucket(EtcdBuckets.AUTH)
            .setKey(ByteString.copyFromUtf8(EtcdBuckets.AUTH_ENABLED))
            .setValue(ByteString.copyFrom(EtcdBuckets.ON))
            .build();

    assertThat(new LeasesAndAccounts(List.of(enabled)).accountsSha256())
        .isNotEqualTo(new LeasesAndAccounts(List.of()).accountsSha256());
  }

  private static String hashWith(String password) {
    User user = User.newBuilder().setPassword(ByteString.copyFromUtf8(password)).build();
    var row =
        BackupRow.newBuilder().setBucket(EtcdBuckets.AUTH_USERS).setValue(user.toByteString());
    return new LeasesAndAccounts(List.of(row.build())).accountsSha256();
  }
}
