package io.kvorum.bench.cli;

import io.kvorum.bench.cluster.SystemUnderTest;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options of the commands that start clusters of their own.
final class SystemsOptions {

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "SYSTEM",
      defaultValue = "etcd,kvorum",
      description = "etcd, kvorum, NAME=PROGRAM or NAME=CHECKOUT. The first is the baseline.")
  List<String> systems = List.of();

  @Mixin DirectoryOption directory = new DirectoryOption();

  @Option(
      names = "--cpus",
      paramLabel = "N",
      description = "The members size their threads as if the machine had this many CPUs.")
  @Nullable Integer cpus;

  List<SystemUnderTest> parse() {
    return systems.stream().map(SystemUnderTest::parse).map(this::withCpus).toList();
  }

  private SystemUnderTest withCpus(SystemUnderTest system) {
    if (cpus == null) {
      return system;
    }
    LoadOptions.checkPositive("--cpus", cpus);
    return system.asIfOn(cpus);
  }

  Path dataDirectory() {
    return directory.path();
  }
}
