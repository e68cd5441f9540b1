package io.kvorum.localkube.programs;

import static io.kvorum.localkube.programs.KubernetesPrograms.HELM_VERSION;
import static io.kvorum.localkube.programs.KubernetesPrograms.VERSION;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Gets the programs from conda-forge. The package manager checks what it downloads.
record CondaDownload(Optional<Path> packageManager) implements ProgramSource {

  /// Enough for the packages and conda-forge's index at 1 Mbit/s.
  private static final long TIMEOUT_MINUTES = 30;

  private static final int QUOTED_LINES = 5;

  /// Uses the fastest package manager in the directories of a `PATH`.
  static CondaDownload onPath(String path) {
    return new CondaDownload(
        Stream.of("micromamba", "mamba", "conda")
            .flatMap(name -> Stream.of(path.split(":", -1)).map(each -> Path.of(each, name)))
            .filter(file -> file.isAbsolute() && Files.isRegularFile(file))
            .findFirst());
  }

  @Override
  public void fetch(Path programs, Path scratch, Consumer<String> progress)
      throws IOException, InterruptedException {
    Path tool =
        packageManager.orElseThrow(
            () -> new IOException("conda-forge: no micromamba, mamba or conda is on the PATH"));
    progress.accept(
        "downloading Kubernetes %s from conda-forge with %s (once, about 100 MB)"
            .formatted(VERSION, tool.getFileName()));
    Path prefix = scratch.resolve("environment");
    run(command(tool, prefix, scratch), scratch.resolve("log"));
    for (String name :
        Stream.concat(KubernetesPrograms.REQUIRED.stream(), Stream.of("helm")).toList()) {
      Files.move(prefix.resolve("bin").resolve(name).toRealPath(), programs.resolve(name));
    }
  }

  private static ProcessBuilder command(Path tool, Path prefix, Path scratch) throws IOException {
    var words = new ArrayList<>(List.of(tool.toString(), "create", "--prefix", prefix.toString()));
    // The programs are linked statically, so they need none of the packages that they depend on.
    words.addAll(
        List.of("--yes", "--quiet", "--no-deps", "--override-channels", "-c", "conda-forge"));
    words.add("kubernetes-server==" + VERSION);
    words.add("kubernetes-client==" + VERSION);
    words.add("kubernetes-helm==" + HELM_VERSION);
    var command = new ProcessBuilder(words);
    // micromamba lists every environment in ~/.conda. So it gets another home directory, with the
    // user's settings for mirrors and proxies.
    Map<String, String> environment = command.environment();
    for (String name : List.of(".condarc", ".mambarc", ".netrc")) {
      Path settings = Path.of(environment.getOrDefault("HOME", "/"), name);
      if (Files.exists(settings)) {
        Files.createSymbolicLink(scratch.resolve(name), settings);
      }
    }
    environment.put("HOME", scratch.toString());
    environment.put("MAMBA_ROOT_PREFIX", scratch.resolve("root").toString());
    environment.put("CONDA_PKGS_DIRS", scratch.resolve("packages").toString());
    environment.put("XDG_CACHE_HOME", scratch.resolve("cache").toString());
    return command;
  }

  private static void run(ProcessBuilder command, Path log)
      throws IOException, InterruptedException {
    String name = "conda-forge: " + command.command().getFirst();
    Process process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      process.getOutputStream().close();
      if (!process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
        throw new IOException(name + " did not finish in " + TIMEOUT_MINUTES + " minutes");
      }
    } finally {
      process.destroyForcibly().onExit().join();
    }
    if (process.exitValue() != 0) {
      throw new IOException(name + " failed:\n" + lastLines(log).indent(6).stripTrailing());
    }
  }

  private static String lastLines(Path log) throws IOException {
    String text = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
    List<String> lines = text.lines().filter(line -> !line.isBlank()).toList();
    return String.join("\n", lines.subList(Math.max(0, lines.size() - QUOTED_LINES), lines.size()));
  }
}
