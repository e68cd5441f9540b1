package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.nio.file.Path;

/// An ext4 file system in a sparse file, and another program that takes space in it.
record Volume(Path directory) implements AutoCloseable {

  static Volume mount(Path directory, String size) {
    return mount(directory, size, 20_000);
  }

  static Volume mount(Path directory, String size, int inodes) {
    var volume = new Volume(directory);
    String script =
        "mkdir $0 && truncate -s $1 $0.img && mkfs.ext4 -q -m0 -E lazy_journal_init -N "
            + inodes
            + " $0.img && mount -o loop $0.img $0";
    if (volume.run(script, size) != 0) {
      Program.skipTest("mounting a file system needs root and a loop device");
    }
    return volume;
  }

  /// The other program takes what is free now, and not what a member gives up later.
  void leave(long mebibytes) {
    long bytes = directory.toFile().getUsableSpace() - (mebibytes << 20);
    // If the member has written meanwhile, this fails after it has taken the rest.
    var _ = run("fallocate -l $1 $(mktemp $0/strangerXXXX)", Long.toString(bytes));
  }

  /// The other program makes empty files until it cannot.
  void takeInodes() {
    assertThat(run("i=0; while true > $0/stranger$i; do i=$((i+1)); done", "")).isZero();
  }

  void free() {
    assertThat(run("rm $0/stranger*", "")).isZero();
  }

  @Override
  public void close() {
    var _ = run("umount --lazy $0", "");
  }

  private int run(String script, String argument) {
    return Program.command("sh", "-c", script, directory.toString(), argument)
        .run(LocalCluster.BOUND)
        .exitCode();
  }
}
