package io.kvorum.node.net.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The kernel's files, in a directory.
final class CpuLimitTest {

  private final Path root;

  CpuLimitTest(@TempDir Path root) {
    this.root = root;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0::/                           | cpu.max=10000 100000                                      | 20
          0::/                           | cpu.max=max 100000                                        | 2
          0::/                           | cpu.max=400000 100000                                     | 2
          0::/a/b                        | a/b/cpu.max=50000 100000;a/cpu.max=25000 100000           | 8
          0::/a/b                        | a/b/cpu.max=5000 10000;a/cpu.max=max 100000               | 4
          3:cpuset:/x;2:cpu:/a;0::/      | cpu/a/cpu.cfs_quota_us=10000;cpu/a/cpu.cfs_period_us=100000 | 20
          2:cpu,cpuacct:/of/the/host     | cpu/cpu.cfs_quota_us=10000;cpu/cpu.cfs_period_us=100000   | 20
          2:cpu:/                        | cpu/cpu.cfs_quota_us=-1;cpu/cpu.cfs_period_us=100000      | 2
          nonsense                       | other=1                                                   | 2
          """)
  void twoSeconds_areStretched_byTheLowestLimitBelowOneCpu(
      String groups, String files, long seconds) throws IOException {
    write("proc/self/cgroup", groups.replace(';', '\n'));
    for (String file : files.split(";", -1)) {
      String[] parts = file.split("=", 2);
      write("sys/fs/cgroup/" + parts[0], parts[1]);
    }

    assertThat(CpuLimit.read(root).stretch(2)).isEqualTo(seconds);
  }

  @Test
  void throttling_isReported_whileItLasts() throws IOException {
    write("sys/fs/cgroup/cpu.max", "10000 100000");
    CpuLimit limit = CpuLimit.read(root);

    assertThat(after(limit, 20, 20)).as("a short start").isZero();
    assertThat(after(limit, 200, 60)).as("some peaks").isZero();
    assertThat(after(limit, 400, 260)).as("all the time").isEqualTo(100);
    assertThat(after(limit, 410, 260)).as("a short pause").isEqualTo(100);
    assertThat(after(limit, 600, 320)).as("less than before").isEqualTo(100);
    assertThat(after(limit, 800, 325)).as("hardly").isZero();
  }

  private int after(CpuLimit limit, int periods, int throttled) throws IOException {
    write(
        "sys/fs/cgroup/cpu.stat",
        "usage_usec 7\nnr_periods %d\nnr_throttled %d".formatted(periods, throttled));
    return limit.throttlingMillicores();
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text + "\n");
  }
}
