package io.kvorum.node.agent.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.config.Url;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.offline.OperatorAccounts;
import io.kvorum.node.datadir.offline.Restore;
import io.kvorum.node.datadir.offline.RestoreRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Each flag of a restore reaches its place in the request.
final class OfflineFlagsTest {

  @Test
  void values_reachTheRequest() throws ClientFailure {
    RestoreRequest request =
        restore(
            "name=a",
            "data-dir=data",
            "wal-dir=log",
            "initial-cluster=a=http://a:1,b=http://b:1",
            "initial-cluster-token=t",
            "initial-advertise-peer-urls=http://a:1",
            "bump-revision=5",
            "mark-compacted=true",
            "bump-from=7",
            "operator-password-file=secret");
    var accounts = new OperatorAccounts(false, Path.of("secret"));
    assertThat(request)
        .isEqualTo(
            new RestoreRequest(
                new Restore.Options(Path.of("data"), Path.of("log"), false, 5, 7, 0, accounts),
                RestoredMember.of(
                    "a", "a=http://a:1,b=http://b:1", "t", Url.parseList("http://a:1")),
                false,
                false));
  }

  @Test
  void switches_reachTheRequest() throws ClientFailure {
    assertThat(restore("fence=true").fences()).isTrue();
    assertThat(restore("fence=false").fences()).isFalse();
    assertThat(restore("if-missing=true").ifMissing()).isTrue();
    assertThat(restore("drop-managed-users=true").options().accounts().dropsManaged()).isTrue();
    assertThat(restore("skip-hash-check=true").options().skipHashCheck()).isTrue();
  }

  @Test
  void name_givesTheDirectoryAndTheCluster() throws ClientFailure {
    RestoreRequest request = restore("name=a");
    assertThat(request.options().logDirectory()).isEqualTo(Path.of("a.etcd/member/log"));
    assertThat(request.member().initialMembers()).map(NamedMember::name).containsExactly("a");
  }

  @Test
  void wrongBump_isRejected() {
    assertThatThrownBy(() -> restore("mark-compacted=false")).hasMessageContaining("set together");
    assertThatThrownBy(() -> restore("bump-revision=0", "mark-compacted=true"))
        .hasMessageContaining("set together");
    assertThatThrownBy(() -> restore("bump-revision=-5")).hasMessageContaining("a whole number");
  }

  private static RestoreRequest restore(String... settings) throws ClientFailure {
    List<FlagSpec> flags =
        Stream.concat(OfflineFlags.RESTORE.stream(), OfflineFlags.MANAGED_RESTORE.stream())
            .toList();
    var values = new FlagValues(flags);
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      FlagSpec flag =
          flags.stream().filter(each -> each.name().equals(parts[0])).findFirst().orElseThrow();
      values.set(flag, parts[1], setting);
    }
    return new OfflineFlags(values).restore();
  }
}
