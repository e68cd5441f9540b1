package io.kvorum.localkube.kubelet;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Maps image names to local programs.
public final class ImageCatalogue {

  /// A local program that replaces an image.
  ///
  /// @param entrypoint what runs unless the container sets a command
  /// @param namedHosts how it resolves the cluster's names
  /// @param commands the local programs behind the image's own commands, such as `ctl`
  public record Image(
      List<String> entrypoint, NamedHosts namedHosts, Map<String, List<String>> commands) {

    Image(List<String> entrypoint, NamedHosts namedHosts) {
      this(entrypoint, namedHosts, Map.of());
    }

    /// The local command line for a container's `command`, which may be empty.
    List<String> resolve(List<String> command) {
      if (command.isEmpty()) {
        return entrypoint;
      }
      List<String> program =
          commands.getOrDefault(
              command.getFirst().replaceFirst("^/usr/local/bin/", ""), command.subList(0, 1));
      return Stream.concat(program.stream(), command.stream().skip(1)).toList();
    }
  }

  /// How a program resolves the names of Pods and Services.
  public enum NamedHosts {
    /// Kvorum's programs: a JVM flag names the hosts file.
    JVM_FLAG,
    /// Other programs: the hosts file is mounted over `/etc/hosts` in a private mount namespace.
    MOUNT
  }

  private final Path launcher;

  /// `launcher` starts this project's programs.
  public ImageCatalogue(Path launcher) {
    this.launcher = launcher;
  }

  /// The program for an image, or empty if the image is not supported. Tags are ignored, except
  /// that 9.9.9 stands for a version that no registry has.
  public Optional<Image> find(String image) {
    if (image.endsWith(":9.9.9")) {
      return Optional.empty();
    }
    String name = image.replaceFirst("@.*$", "").replaceFirst(":[^/:]*$", "");
    String last = name.substring(name.lastIndexOf('/') + 1);
    List<String> ctl = List.of(launcher.toString(), "ctl");
    return switch (last) {
      case "store" ->
          ours(
              "node",
              Map.of(
                  "ctl",
                  ctl,
                  "etcdctl",
                  ctl,
                  "etcd",
                  List.of(launcher.toString(), "node"),
                  "etcdutl",
                  List.of(launcher.toString(), "ctl", "etcdutl")));
      case "operator" ->
          ours("operator", Map.of("console", List.of(launcher.toString(), "console")));
      case "etcd" -> Optional.of(new Image(List.of("etcd"), NamedHosts.MOUNT));
      case "busybox", "debian", "alpine" -> Optional.of(new Image(List.of("sh"), NamedHosts.MOUNT));
      default -> Optional.empty();
    };
  }

  private Optional<Image> ours(String program, Map<String, List<String>> commands) {
    return Optional.of(
        new Image(List.of(launcher.toString(), program), NamedHosts.JVM_FLAG, commands));
  }

  /// The supported images, for error messages.
  public String known() {
    return "*/store (a Kvorum member), */operator, */etcd (this machine's etcd), busybox (sh)";
  }
}
