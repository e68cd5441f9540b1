package io.kvorum.localkube.programs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// A directory with kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and helm.
///
/// Only helm may be missing, because the local Kubernetes runs without it.
public record KubernetesPrograms(Path directory) {

  public static final String VERSION = "1.34.3";
  static final String HELM_VERSION = "4.2.0";
  static final String DIRECTORY_VARIABLE = "KVORUM_KUBERNETES_DIR";
  static final List<String> REQUIRED =
      List.of("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl");

  /// The directory that `KVORUM_KUBERNETES_DIR` names, or else the cache, which the first call
  /// fills.
  ///
  /// @param progress gets a line for each step of a download
  /// @throws IOException with a message for the user
  public static KubernetesPrograms find(Consumer<String> progress) throws IOException {
    String architecture = System.getProperty("os.arch").replace("aarch64", "arm64");
    var releases = new ReleaseDownload("https://dl.k8s.io", "https://get.helm.sh", architecture);
    return find(System.getenv(), releases, progress);
  }

  static KubernetesPrograms find(
      Map<String, String> environment, ReleaseDownload releases, Consumer<String> progress)
      throws IOException {
    String named = environment.getOrDefault(DIRECTORY_VARIABLE, "");
    if (!named.isEmpty()) {
      return inNamedDirectory(Path.of(named).toAbsolutePath());
    }
    String name =
        "kubernetes-%s-helm-%s-%s".formatted(VERSION, HELM_VERSION, releases.architecture());
    var cache = new ProgramCache(cacheHome(environment).resolve("kvorum").resolve(name));
    var conda = CondaDownload.onPath(environment.getOrDefault("PATH", ""));
    return new KubernetesPrograms(cache.get(List.of(conda, releases), progress));
  }

  public Path of(String name) {
    return directory.resolve(name);
  }

  /// The required programs that a directory lacks.
  static List<String> missingIn(Path directory) {
    return REQUIRED.stream().filter(name -> !Files.isExecutable(directory.resolve(name))).toList();
  }

  private static KubernetesPrograms inNamedDirectory(Path directory) throws IOException {
    List<String> missing = missingIn(directory);
    if (!missing.isEmpty()) {
      throw new IOException(
          "%s names %s, which has no executable %s. Add what is missing, or unset the variable."
              .formatted(DIRECTORY_VARIABLE, directory, String.join(", ", missing)));
    }
    return new KubernetesPrograms(directory);
  }

  private static Path cacheHome(Map<String, String> environment) {
    String named = environment.getOrDefault("XDG_CACHE_HOME", "");
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    return (named.isEmpty() ? Path.of(home, ".cache") : Path.of(named)).toAbsolutePath();
  }
}
