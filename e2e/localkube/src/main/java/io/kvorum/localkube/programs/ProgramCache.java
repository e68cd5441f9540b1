package io.kvorum.localkube.programs;

import io.kvorum.node.net.files.FileTree;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// The directory that keeps the downloaded programs. It appears whole or not at all: one caller at
/// a time downloads beside it, and renames the result.
record ProgramCache(Path dir) {

  /// A file lock excludes other processes, but not other threads.
  private static final Object THREAD_LOCK = new Object();

  /// Returns the directory. If it is not there, the first source that works fills it.
  Path get(List<ProgramSource> sources, Consumer<String> progress) throws IOException {
    if (!isFilled()) {
      synchronized (THREAD_LOCK) {
        try (FileChannel lock = openLock()) {
          if (lock.tryLock() == null) {
            progress.accept("waiting for another download of Kubernetes to finish");
            lock.lock();
          }
          if (!isFilled()) {
            fill(sources, progress);
          }
        }
      }
    }
    return dir;
  }

  private boolean isFilled() {
    return KubernetesPrograms.missingIn(dir).isEmpty();
  }

  private FileChannel openLock() throws IOException {
    Path file = dir.resolveSibling("download.lock");
    try {
      Files.createDirectories(dir.resolveSibling(""));
      return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw new IOException(
          "cannot write " + file + ". Set XDG_CACHE_HOME to a directory that you can write.", e);
    }
  }

  private void fill(List<ProgramSource> sources, Consumer<String> progress) throws IOException {
    var tried = new ArrayList<String>();
    for (ProgramSource source : sources) {
      try {
        fillFrom(source, progress);
        return;
      } catch (IOException e) {
        tried.add("  - " + e.getMessage());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the download of Kubernetes was interrupted");
      }
    }
    throw new IOException(advice(tried));
  }

  private void fillFrom(ProgramSource source, Consumer<String> progress)
      throws IOException, InterruptedException {
    Path partial = dir.resolveSibling("partial");
    // A killed download leaves its files, and its package manager may still write to them.
    FileTree.delete(partial);
    Path scratch = Files.createTempDirectory(Files.createDirectories(partial), "");
    try {
      Path programs = Files.createDirectory(scratch.resolve("programs"));
      source.fetch(programs, scratch, progress);
      FileTree.delete(dir);
      Files.move(programs, dir, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      FileTree.delete(partial);
    }
  }

  private static String advice(List<String> tried) {
    return """
    cannot get the programs of Kubernetes %s. Tried:
    %s
    Put %s into a directory, for example from another machine, and name it:
      export %s=DIRECTORY
    Or run a cluster without Kubernetes, which needs no download:
      ./kvorum local start\
    """
        .formatted(
            KubernetesPrograms.VERSION,
            String.join("\n", tried),
            String.join(", ", KubernetesPrograms.REQUIRED),
            KubernetesPrograms.DIRECTORY_VARIABLE);
  }
}
