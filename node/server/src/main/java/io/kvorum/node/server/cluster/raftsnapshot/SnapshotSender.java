package io.kvorum.node.server.cluster.raftsnapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.proto.peer.CloseSnapshotReply;
import io.kvorum.node.proto.peer.CloseSnapshotRequest;
import io.kvorum.node.proto.peer.FileChunk;
import io.kvorum.node.proto.peer.OpenSnapshotRequest;
import io.kvorum.node.proto.peer.ReadFileRequest;
import io.kvorum.node.proto.peer.SnapshotFile;
import io.kvorum.node.proto.peer.SnapshotManifest;
import io.kvorum.node.server.cluster.peer.SnapshotCalls;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.pipeline.TransferThrottle;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.storage.rocksdb.RocksStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves snapshots to other members. Each fetch pins a checkpoint of hard links, and reads its
/// files from any offset. Reads and writes continue meanwhile.
public final class SnapshotSender implements SnapshotCalls {
  public static final int FORMAT = 1;

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);
  private static final String PREFIX = "sending-";

  /// More members at once would only slow each other down.
  private static final int MAX_SESSIONS = 4;

  /// A fetch expires after this long without a request.
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(60);

  /// The leader offers again after this long, because the member may have restarted. One that still
  /// fetches ignores the offer.
  private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int CHUNK_BYTES = 256 << 10;

  /// A peer that reads nothing for this long is considered gone.
  private static final long STALL_MILLIS = 30_000;

  private final StateHolder holder;
  private final Path directory;
  private final RaftStage raftStage;
  private final TransferThrottle pace;
  private final MemberCounters counters;
  private final Map<Long, Session> sessions = new ConcurrentHashMap<>();

  /// One member's fetch.
  private static final class Session {
    final MemberId reader;
    final Path checkpoint;
    final List<SnapshotFile> files;
    volatile long lastActivityNanos = System.nanoTime();

    /// The member reads the files in order, so this includes those that it already had.
    volatile long doneBytes;

    Session(MemberId reader, Path checkpoint, List<SnapshotFile> files) {
      this.reader = reader;
      this.checkpoint = checkpoint;
      this.files = files;
    }

    long bytesBefore(Path file) {
      return files.stream()
          .takeWhile(other -> !file.endsWith(other.getName()))
          .mapToLong(SnapshotFile::getSize)
          .sum();
    }

    String progress() {
      return reader + " " + doneBytes + " " + files.stream().mapToLong(SnapshotFile::getSize).sum();
    }

    boolean isIdle() {
      return System.nanoTime() - lastActivityNanos > IDLE_NANOS;
    }
  }

  /// @param directory a directory on the state's file system, for checkpoints
  public SnapshotSender(
      StateHolder holder,
      Path directory,
      RaftStage raftStage,
      TransferThrottle pace,
      MemberCounters counters) {
    this.raftStage = raftStage;
    this.pace = pace;
    this.holder = holder;
    this.directory = directory;
    this.counters = counters;
    try (Stream<Path> leftovers = Files.list(directory)) {
      leftovers
          .filter(path -> path.getFileName().toString().startsWith(PREFIX))
          .toList()
          .forEach(StateDirectory::delete);
    } catch (IOException failure) {
      throw new UncheckedIOException("cannot list " + directory, failure);
    }
  }

  /// Whether a member is fetching now.
  public boolean isReading(MemberId member) {
    for (Session session : sessions.values()) {
      if (session.reader.equals(member)
          && System.nanoTime() - session.lastActivityNanos < SILENT_NANOS) {
        return true;
      }
    }
    return false;
  }

  /// For each running fetch: the member, its bytes so far and the total. A new member cannot tell
  /// this itself, because its client port is still closed.
  public List<String> progress() {
    return sessions.values().stream().filter(s -> !s.isIdle()).map(Session::progress).toList();
  }

  @Override
  public void open(
      MemberId reader, OpenSnapshotRequest request, StreamObserver<SnapshotManifest> client) {
    work(client, () -> client.onNext(opened(reader, request.getMinIndex())));
  }

  private SnapshotManifest opened(MemberId reader, long atLeast) throws IOException {
    endSessions(session -> session.isIdle() || session.reader.equals(reader));
    if (sessions.size() >= MAX_SESSIONS) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription("%d members are already fetching snapshots".formatted(MAX_SESSIONS))
          .asRuntimeException();
    }
    StateHolder.Opened state = holder.current();
    if (state.kv().appliedIndex() < atLeast) {
      throw Status.UNAVAILABLE
          .withDescription("this member has not applied entry " + atLeast)
          .asRuntimeException();
    }
    long id = ThreadLocalRandom.current().nextLong();
    Path checkpoint = directory.resolve(PREFIX + Long.toHexString(id));
    raftStage.post(replica -> replica.snapshotOpened(reader, atLeast));
    state.store().checkpoint(checkpoint);
    counters.peer(reader.value()).snapshotsSent.increment();
    LOG.info("member {} is fetching a snapshot", reader);
    var manifest =
        SnapshotManifest.newBuilder().setSnapshotId(id).setFormat(FORMAT).setOrigin(state.id());
    for (Path file : files(checkpoint)) {
      manifest.addFiles(
          SnapshotFile.newBuilder()
              .setName(file.getFileName().toString())
              .setSize(Files.size(file)));
    }
    sessions.put(id, new Session(reader, checkpoint, manifest.getFilesList()));
    return manifest.build();
  }

  private static List<Path> files(Path checkpoint) throws IOException {
    try (Stream<Path> files = Files.list(checkpoint)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  @Override
  public void read(MemberId reader, ReadFileRequest request, StreamObserver<FileChunk> client) {
    Session session = sessions.get(request.getSnapshotId());
    if (session == null || !session.reader.equals(reader)) {
      client.onError(
          Status.NOT_FOUND.withDescription("no such snapshot is pinned").asRuntimeException());
      return;
    }
    var call = (ServerCallStreamObserver<FileChunk>) client;
    var ready = new Semaphore(0);
    call.setOnReadyHandler(ready::release);
    call.setOnCancelHandler(ready::release);
    work(
        client,
        () -> {
          Path file = session.checkpoint.resolve(Path.of(request.getName()).getFileName());
          send(file, request.getOffset(), session, call, ready);
          // Now the file is cached. An earlier check would read it from the disk in one burst.
          if (RocksStore.isTable(file) && !call.isCancelled()) {
            holder.current().store().check(file);
          }
        });
  }

  private void send(
      Path file,
      long from,
      Session session,
      ServerCallStreamObserver<FileChunk> call,
      Semaphore ready)
      throws IOException, InterruptedException {
    try (FileChannel channel = FileChannel.open(file)) {
      long before = session.bytesBefore(file);
      long offset = from;
      while (!call.isCancelled()) {
        while (!call.isReady() && !call.isCancelled()) {
          if (!ready.tryAcquire(STALL_MILLIS, TimeUnit.MILLISECONDS)) {
            throw Status.DEADLINE_EXCEEDED.withDescription("reader stalled").asRuntimeException();
          }
        }
        session.lastActivityNanos = System.nanoTime();
        ByteString data = chunk(channel, offset);
        if (data.isEmpty()) {
          return;
        }
        call.onNext(
            FileChunk.newBuilder().setOffset(offset).setData(data).setCrc(crc(data)).build());
        offset += data.size();
        session.doneBytes = Math.max(session.doneBytes, before + offset);
        pace.await(data.size());
      }
    }
  }

  private static ByteString chunk(FileChannel channel, long offset) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(CHUNK_BYTES);
    while (buffer.hasRemaining() && channel.read(buffer, offset + buffer.position()) >= 0) {
      // Reads until the chunk is full or the file ends.
    }
    return UnsafeByteOperations.unsafeWrap(buffer.flip());
  }

  static int crc(ByteString data) {
    var crc = new CRC32C();
    crc.update(data.asReadOnlyByteBuffer());
    return (int) crc.getValue();
  }

  @Override
  public void close(
      MemberId reader, CloseSnapshotRequest request, StreamObserver<CloseSnapshotReply> client) {
    work(
        client,
        () -> {
          end(request.getSnapshotId());
          client.onNext(CloseSnapshotReply.getDefaultInstance());
        });
  }

  /// Deletes the checkpoints of abandoned fetches, which keep replaced files on the disk.
  public void endIdleSessions() {
    endSessions(Session::isIdle);
  }

  private void endSessions(Predicate<Session> which) {
    sessions.forEach((id, session) -> {
      if (which.test(session)) {
        end(id);
      }
    });
  }

  private void end(long id) {
    Session session = sessions.remove(id);
    if (session != null) {
      StateDirectory.delete(session.checkpoint);
    }
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  /// Answers a call on a thread that may block.
  private static void work(StreamObserver<?> client, Work work) {
    Thread.ofVirtual()
        .name("snapshot-sender")
        .start(() -> {
          try {
            work.run();
            client.onCompleted();
          } catch (IOException | RuntimeException failure) {
            LOG.warn("a snapshot could not be sent", failure);
            client.onError(Status.fromThrowable(failure).asRuntimeException());
          } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
          }
        });
  }
}
