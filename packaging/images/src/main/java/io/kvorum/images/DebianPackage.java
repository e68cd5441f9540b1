package io.kvorum.images;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.apache.commons.compress.archivers.ar.ArArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.tukaani.xz.XZInputStream;

/// A fetched package.
///
/// @param description its paragraph in the mirror's index
record DebianPackage(String name, String description, Path file) {

  /// Unpacks the files and links that `wanted` accepts. Paths have no leading slash.
  void unpack(Path directory, Predicate<String> wanted) throws IOException {
    try (var members =
        new ArArchiveInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      for (var member = members.getNextEntry(); member != null; member = members.getNextEntry()) {
        if (member.getName().equals("data.tar.xz")) {
          unpack(new XZInputStream(members), directory, wanted);
          return;
        }
      }
    }
    throw new ImageBuildException(file + " has no data.tar.xz");
  }

  private void unpack(InputStream data, Path directory, Predicate<String> wanted)
      throws IOException {
    var tar = new TarArchiveInputStream(data, "UTF-8");
    for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      Path target = directory.resolve(entry.getName()).normalize();
      if (entry.isDirectory() || !wanted.test(directory.relativize(target).toString())) {
        continue;
      }
      Path linked = target.resolveSibling(entry.getLinkName()).normalize();
      if (!target.startsWith(directory) || !linked.startsWith(directory)) {
        throw new ImageBuildException(
            file + " has an entry that leads outside the target directory: " + entry.getName());
      }
      if (entry.isSymbolicLink()) {
        Files.createDirectories(target.getParent());
        Files.createSymbolicLink(target, Path.of(entry.getLinkName()));
      } else {
        Directories.write(target, tar);
      }
    }
  }

  /// Records this package in the image, where vulnerability scanners look for it.
  void register(Path root) throws IOException {
    Directories.write(
        root.resolve("var/lib/dpkg/status.d").resolve(name),
        description + "Status: install ok installed\n");
  }
}
