package io.kvorum.node.backup.destination;

import com.google.cloud.BaseServiceException;
import com.google.cloud.ReadChannel;
import com.google.cloud.WriteChannel;
import com.google.cloud.storage.Blob;
import com.google.cloud.storage.BlobId;
import com.google.cloud.storage.BlobInfo;
import com.google.cloud.storage.Storage;
import com.google.cloud.storage.Storage.BlobListOption;
import com.google.cloud.storage.Storage.BlobTargetOption;
import com.google.cloud.storage.Storage.BlobWriteOption;
import io.kvorum.node.backup.destination.DestinationException.Kind;
import io.kvorum.node.backup.destination.GcsFailure.Target;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/// A directory in a bucket of Google Cloud Storage. Google's library repeats the calls that fail.
final class GcsDestination implements Destination {

  /// What one request of an upload carries, and what the library keeps to repeat it.
  static final int CHUNK_BYTES = 8 << 20;

  /// Google's limit.
  private static final long MAX_OBJECT_BYTES = 5L << 40;

  private static final int PRECONDITION_FAILED = 412;

  private final BucketAddress address;
  private final Storage storage;

  GcsDestination(BucketAddress address, Map<String, String> variables, Duration longestPause) {
    this.address = address;
    this.storage = GcsClients.create(variables, longestPause);
  }

  static Destination open(BucketAddress address) {
    return new GcsDestination(address, System.getenv(), GcsClients.LONGEST_PAUSE);
  }

  @Override
  public String uri(String name) {
    return address.uri(name);
  }

  /// Sends less than a chunk in one request, and more as a resumable upload. Either carries the
  /// CRC32C of the content, and Google creates the object only if that fits and the name is free.
  @Override
  public boolean create(String name, InputStream content) {
    BlobInfo object = BlobInfo.newBuilder(id(name)).build();
    var hashed = new HashedContent(content);
    byte[] first = hashed.next(CHUNK_BYTES);
    Target target = Target.BUCKET;
    try {
      if (first.length < CHUNK_BYTES) {
        storage.create(
            object, first, BlobTargetOption.doesNotExist(), BlobTargetOption.disableGzipContent());
        return true;
      }
      WriteChannel upload = storage.writer(object, BlobWriteOption.doesNotExist());
      target = Target.UPLOAD;
      return hasChecksum(name, send(first, hashed, upload));
    } catch (IOException | BaseServiceException e) {
      GcsFailure failure = GcsFailure.of(e);
      if ((failure.status() == PRECONDITION_FAILED || failure.isLock())
          && find("write", name).isPresent()) {
        return hashed.isStoredIn(this, name);
      }
      throw failure.explain("write " + uri(name), target);
    }
  }

  /// Returns the CRC32C of what it has sent. Closing the channel creates the object, so the channel
  /// stays open if the content fails.
  private static int send(byte[] first, HashedContent rest, WriteChannel upload)
      throws IOException {
    var checksum = new CRC32C();
    upload.setChunkSize(CHUNK_BYTES);
    for (byte[] chunk = first; chunk.length > 0; chunk = rest.next(CHUNK_BYTES)) {
      checksum.update(chunk);
      ByteBuffer unsent = ByteBuffer.wrap(chunk);
      while (unsent.hasRemaining()) {
        upload.write(unsent);
      }
    }
    upload.close();
    return (int) checksum.getValue();
  }

  /// If an upload's last request fails after its bytes have arrived, the library reports success
  /// although there is no object. So only the stored object counts.
  private boolean hasChecksum(String name, int checksum) {
    Blob stored =
        find("write", name)
            .orElseThrow(() ->
                failure(
                    Kind.UNAVAILABLE,
                    "write " + uri(name),
                    "Google has not finished the upload; try again"));
    return Integer.parseUnsignedInt(stored.getCrc32cToHexString(), 16) == checksum;
  }

  @Override
  public long maxObjectBytes() {
    return MAX_OBJECT_BYTES;
  }

  /// Reads one generation of the object, so a download that resumes cannot continue in another.
  @Override
  public InputStream read(String name) {
    Blob object =
        find("read", name)
            .orElseThrow(() ->
                failure(
                    Kind.MISSING,
                    "read " + uri(name),
                    "Google has no such object; check the bucket and the path, or put the object back"));
    ReadChannel download = storage.reader(object.getBlobId());
    return new InputStream() {
      @Override
      public int read() {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] bytes, int offset, int length) {
        ByteBuffer into = ByteBuffer.wrap(bytes, offset, length);
        int count = 0;
        while (count == 0 && length > 0) {
          count = call("read", name, Target.OBJECT, () -> download.read(into));
        }
        return count;
      }

      @Override
      public void close() {
        download.close();
      }
    };
  }

  @Override
  public List<StoredObject> list(String prefix) {
    // Google's console makes a folder as an empty object whose name ends with a slash.
    return entries(prefix, BlobListOption.prefix(address.prefix() + prefix)).stream()
        .filter(object -> !object.getName().endsWith("/"))
        .map(object ->
            new StoredObject(
                name(object), object.getSize(), object.getCreateTimeOffsetDateTime().toInstant()))
        .sorted(Comparator.comparing(StoredObject::name))
        .toList();
  }

  @Override
  public List<String> directories() {
    return entries("", BlobListOption.prefix(address.prefix()), BlobListOption.currentDirectory())
        .stream()
        .filter(Blob::isDirectory)
        .map(directory -> name(directory).replace("/", ""))
        .toList();
  }

  private List<Blob> entries(String prefix, BlobListOption... options) {
    return call(
        "list",
        prefix,
        Target.BUCKET,
        () -> storage.list(address.bucket(), options).streamAll().toList());
  }

  /// In a bucket with versioning, Google lets a delete hide an object that it must retain. So this
  /// looks for a lock first.
  @Override
  public boolean delete(String name) {
    if (find("delete", name).filter(GcsDestination::isLocked).isPresent()) {
      return false;
    }
    try {
      storage.delete(id(name));
      return true;
    } catch (BaseServiceException e) {
      GcsFailure failure = GcsFailure.of(e);
      if (failure.isLock()) {
        return false;
      }
      throw failure.explain("delete " + uri(name), Target.OBJECT);
    }
  }

  private static boolean isLocked(Blob object) {
    BlobInfo.Retention own = object.getRetention();
    return Boolean.TRUE.equals(object.getTemporaryHold())
        || Boolean.TRUE.equals(object.getEventBasedHold())
        || Stream.of(
                object.getRetentionExpirationTimeOffsetDateTime(),
                own == null ? null : own.getRetainUntilTime())
            .filter(Objects::nonNull)
            .anyMatch(until -> until.toInstant().isAfter(Instant.now()));
  }

  /// Google drops an unfinished upload itself, after a week.
  @Override
  public void abortUploads(String prefix, Duration olderThan) {}

  /// The library's client for HTTP has nothing to close.
  @Override
  public void close() {}

  private Optional<Blob> find(String operation, String name) {
    BlobId id = id(name);
    return call(operation, name, Target.OBJECT, () -> Optional.ofNullable(storage.get(id)));
  }

  private BlobId id(String name) {
    return BlobId.of(address.bucket(), address.key(name));
  }

  private String name(Blob object) {
    return object.getName().substring(address.prefix().length());
  }

  private static DestinationException failure(Kind kind, String task, String explanation) {
    return new DestinationException(kind, "cannot " + task + ": " + explanation, null);
  }

  private <T> T call(String operation, String name, Target target, Callable<T> request) {
    try {
      return request.call();
    } catch (Exception e) {
      throw GcsFailure.of(e).explain(operation + " " + uri(name), target);
    }
  }
}
