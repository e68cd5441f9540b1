package io.kvorum.plugin;

import com.google.common.base.Splitter;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The places where `ctl` looks for its program. It prefers Kvorum's own to `etcdctl`, which lacks
/// some commands. The plugin does not contain one: it would bring the libraries of every cloud.
///
/// @param root the checkout or the archive that the plugin runs from
/// @param path the directories of the variable `PATH`
record CtlPrograms(@Nullable String root, List<String> path) {
  private static final String HOW_TO_INSTALL =
      "put kvorum-ctl from the release's kvorum-clients archive on the PATH, or install the Debian package";

  static CtlPrograms ofProcess() {
    return new CtlPrograms(
        System.getProperty("kvorum.root"),
        Splitter.on(File.pathSeparatorChar)
            .omitEmptyStrings()
            .splitToList(Objects.requireNonNullElse(System.getenv("PATH"), "")));
  }

  /// The words that start a program for these arguments.
  List<String> command(List<String> arguments) {
    Optional<List<String>> own =
        find("kvorum", root == null ? List.of() : List.of(root))
            .map(launcher -> List.of(launcher, "ctl"))
            .or(() -> find("kvorum-ctl", path).map(List::of))
            .or(() -> find("kvorum", path).map(launcher -> List.of(launcher, "ctl")));
    if (own.isPresent()) {
      return own.get();
    }
    String subcommand =
        arguments.stream().filter(word -> !word.startsWith("-")).findFirst().orElse("");
    if (subcommand.equals("diff")) {
      throw new PluginException(
          "diff needs Kvorum's own ctl, because etcdctl has no such command; %s. Or run kubectl kvorum console, which needs nothing more: its view Changes shows and undoes the same changes"
              .formatted(HOW_TO_INSTALL));
    }
    return List.of(
        find("etcdctl", path)
            .orElseThrow(() ->
                new PluginException(
                    "this command needs a client, and the PATH has none; install etcdctl, or %s. --program names one that is elsewhere"
                        .formatted(HOW_TO_INSTALL))));
  }

  /// Windows would pass the arguments of a `.cmd` file through its shell.
  private static Optional<String> find(String name, List<String> directories) {
    String file = File.separatorChar == '\\' ? name + ".exe" : name;
    return directories.stream()
        .map(directory -> new File(directory, file))
        .filter(File::isFile)
        .map(File::toPath)
        .filter(Files::isExecutable)
        .map(Path::toAbsolutePath)
        .map(Path::toString)
        .findFirst();
  }
}
