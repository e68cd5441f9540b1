package io.kvorum.suite.faults;

import io.kvorum.suite.members.MemberProcess;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A member returns with the same name and a new address, as a recreated Pod does.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class MovedMemberIT {

  @TempDir private Path directory;

  @Test
  void movedMember_isFoundByItsName() throws Exception {
    try (var cluster = new FaultyCluster(directory, 3).start()) {
      MemberProcess moved = cluster.follower();
      moved.program().kill();
      cluster.network().move(moved);
      cluster.launch(moved);
      moved.awaitHealthy();
      cluster.assertEqualContent();
    }
  }
}
