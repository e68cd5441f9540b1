package io.kvorum.localkube.kubelet;

import java.nio.file.Files;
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

  private final Path ownLauncher;
  private final Path tags;

  /// @param ownLauncher starts this project's programs
  /// @param tags a directory of links to other built checkouts, each named after an image tag
  public ImageCatalogue(Path ownLauncher, Path tags) {
    this.ownLauncher = ownLauncher;
    this.tags = tags;
  }

  /// The program for an image, or empty if the image is not supported. The tag 9.9.9 stands for a
  /// version that no registry has.
  public Optional<Image> find(String image) {
    if (image.endsWith(":9.9.9")) {
      return Optional.empty();
    }
    String[] nameAndTag = image.replaceFirst("@.*$", "").replaceFirst("^.*/", "").split(":", 2);
    Path launcher = launcherOf(nameAndTag.length == 2 ? nameAndTag[1] : "latest");
    List<String> ctl = List.of(launcher.toString(), "ctl");
    return switch (nameAndTag[0]) {
      case "store" ->
          ours(
              launcher,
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
          ours(launcher, "operator", Map.of("console", List.of(launcher.toString(), "console")));
      case "etcd" -> Optional.of(new Image(List.of("etcd"), NamedHosts.MOUNT));
      case "busybox", "debian", "alpine" -> Optional.of(new Image(List.of("sh"), NamedHosts.MOUNT));
      default -> Optional.empty();
    };
  }

  /// A broken link counts too: its Pods must fail, rather than run other programs unnoticed.
  private Path launcherOf(String tag) {
    Path link = tags.resolve(tag);
    return Files.isSymbolicLink(link) ? link.resolve("kvorum") : ownLauncher;
  }

  private static Optional<Image> ours(
      Path launcher, String program, Map<String, List<String>> commands) {
    return Optional.of(
        new Image(List.of(launcher.toString(), program), NamedHosts.JVM_FLAG, commands));
  }

  /// The supported images, for error messages.
  public String known() {
    return "*/store (a Kvorum member), */operator, */etcd (this machine's etcd), busybox (sh)";
  }
}
