package io.kvorum.node.backup.destination;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import io.kvorum.node.etcdformat.PortableFiles;
import io.kvorum.node.etcdformat.SyncingOutput;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/// A directory whose files are the objects. An object is written under a temporary name, synced,
/// and only then given its own.
final class DirectoryDestination implements Destination {

  /// Files whose names start so are no objects.
  private static final String HIDDEN = ".kvorum-";

  private static final String UPLOAD = HIDDEN + "upload-";
  private static final int BUFFER_BYTES = 256 << 10;

  private final Path root;
  private final String fileMode;

  /// A backup holds every secret of its store, so by default only its owner may read it.
  ///
  /// @param forGroup whether the files' group has access too
  DirectoryDestination(Path root, boolean forGroup) {
    this.root = root.toAbsolutePath().normalize();
    this.fileMode = forGroup ? "rw-rw----" : "rw-------";
  }

  @Override
  public String uri(String name) {
    return "file://" + root.resolve(name);
  }

  @Override
  public boolean create(String name, InputStream content) {
    Path file = file(name);
    Path directory = file.resolveSibling(".").normalize();
    Path upload = directory.resolve(UPLOAD + UUID.randomUUID());
    try {
      createDirectory(directory);
      boolean created;
      try {
        write(upload, content);
        created = publish(upload, file) || Files.mismatch(upload, file) < 0;
      } finally {
        Files.deleteIfExists(upload);
      }
      sync(directory);
      return created;
    } catch (IOException e) {
      throw DirectoryErrors.explain("write", uri(name), e);
    }
  }

  private static void createDirectory(Path directory) throws IOException {
    Path parent = directory.getParent();
    if (parent != null && !Files.isDirectory(directory)) {
      createDirectory(parent);
      Files.createDirectories(directory);
      sync(parent);
    }
  }

  private void write(Path upload, InputStream content) throws IOException {
    FileAttribute<?>[] mode = PortableFiles.mode(upload, fileMode);
    try (var out = SyncingOutput.to(FileChannel.open(upload, Set.of(CREATE_NEW, WRITE), mode))) {
      var bytes = new byte[BUFFER_BYTES];
      for (int length = fill(bytes, content); length > 0; length = fill(bytes, content)) {
        out.write(bytes, 0, length);
      }
    }
  }

  private static int fill(byte[] bytes, InputStream content) {
    try {
      return content.readNBytes(bytes, 0, bytes.length);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Gives the upload its name, unless that is taken. A hard link does both in one step.
  private static boolean publish(Path upload, Path file) throws IOException {
    try {
      Files.createLink(file, upload);
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    } catch (FileSystemException | UnsupportedOperationException e) {
      return renameUnlessTaken(upload, file);
    }
  }

  /// Publishes where there are no hard links, as on SMB shares. A rename would replace a file, so
  /// writers take turns. The system frees the lock of a writer that dies.
  static synchronized boolean renameUnlessTaken(Path upload, Path file) throws IOException {
    try (var channel = FileChannel.open(file.resolveSibling(HIDDEN + "lock"), CREATE, WRITE);
        var _ = channel.lock()) {
      if (Files.exists(file, NOFOLLOW_LINKS)) {
        return false;
      }
      Files.move(upload, file);
      return true;
    }
  }

  private static void sync(Path directory) throws IOException {
    try {
      PortableFiles.maybeSyncDirectory(directory);
    } catch (IOException e) {
      // Some network file systems cannot sync a directory. Their server has made the change
      // durable.
      if (!String.valueOf(e.getMessage()).contains("Invalid argument")) {
        throw e;
      }
    }
  }

  @Override
  public InputStream read(String name) {
    try {
      return new FileStream(Files.newInputStream(file(name)), uri(name));
    } catch (NoSuchFileException e) {
      throw new DestinationException(
          Kind.MISSING, uri(name) + " does not exist; check the path, or put the file back", e);
    } catch (IOException e) {
      throw DirectoryErrors.explain("read", uri(name), e);
    }
  }

  @Override
  public List<StoredObject> list(String prefix) {
    return files(prefix).stream().filter(file -> !isNamed(file, HIDDEN)).toList();
  }

  @Override
  public List<String> directories() {
    try (Stream<Path> entries = Files.list(root)) {
      return entries
          .filter(entry -> !Files.isRegularFile(entry))
          .map(entry -> root.relativize(entry).toString())
          .toList();
    } catch (NoSuchFileException | NotDirectoryException _) {
      return List.of();
    } catch (IOException e) {
      throw DirectoryErrors.explain("list", uri(""), e);
    }
  }

  private List<StoredObject> files(String prefix) {
    int slash = prefix.lastIndexOf('/');
    Path start = slash < 0 ? root : file(prefix.substring(0, slash));
    var found = new ArrayList<StoredObject>();
    var visitor =
        new SimpleFileVisitor<Path>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String name = root.relativize(file).toString().replace(File.separatorChar, '/');
            if (attributes.isRegularFile() && !name.isEmpty() && name.startsWith(prefix)) {
              Instant modified = attributes.lastModifiedTime().toInstant();
              found.add(new StoredObject(name, attributes.size(), modified));
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            // Only root may look into the lost+found of a fresh volume.
            if (failure instanceof NoSuchFileException
                || (failure instanceof AccessDeniedException && file.endsWith("lost+found"))) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }
        };
    try {
      Files.walkFileTree(start, Set.of(FileVisitOption.FOLLOW_LINKS), Integer.MAX_VALUE, visitor);
    } catch (IOException e) {
      throw DirectoryErrors.explain("list", uri(prefix), e);
    }
    found.sort(Comparator.comparing(StoredObject::name));
    return found;
  }

  private static boolean isNamed(StoredObject file, String start) {
    return file.name().startsWith(start, file.name().lastIndexOf('/') + 1);
  }

  @Override
  public boolean delete(String name) {
    Path file = file(name);
    try {
      if (Files.deleteIfExists(file)) {
        sync(file.resolveSibling("."));
      }
      return true;
    } catch (IOException e) {
      if (DirectoryErrors.isLocked(e)) {
        return false;
      }
      throw DirectoryErrors.explain("delete", uri(name), e);
    }
  }

  @Override
  public void abortUploads(String prefix, Duration olderThan) {
    Instant limit = Instant.now().minus(olderThan);
    for (StoredObject file : files(prefix)) {
      if (isNamed(file, UPLOAD) && file.modified().isBefore(limit)) {
        var _ = delete(file.name());
      }
    }
  }

  @Override
  public void close() {}

  private Path file(String name) {
    return root.resolve(ObjectNames.checked(name));
  }

  /// A file's bytes, with failures that name the file.
  private static final class FileStream extends InputStream {

    private final InputStream file;
    private final String uri;

    FileStream(InputStream file, String uri) {
      this.file = file;
      this.uri = uri;
    }

    @Override
    public int read() {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) {
      try {
        return file.read(bytes, offset, length);
      } catch (IOException e) {
        throw DirectoryErrors.explain("read", uri, e);
      }
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
