package io.kvorum.node.backup.delta;

import com.google.protobuf.ByteString;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.ClockSample;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/// Reads what [DeltaWriter] wrote, one message at a time.
public final class DeltaReader implements AutoCloseable {

  private final Path file;
  private final InputStream in;

  DeltaReader(Path file) {
    this.file = file;
    try {
      in = new GZIPInputStream(Files.newInputStream(file), DeltaWriter.BUFFER_BYTES);
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }

  public static LeasesAndAccounts leasesAndAccounts(Path file) {
    var rows = new ArrayList<BackupRow>();
    forEach(
        file,
        message ->
            message.getRowsList().stream()
                .filter(row -> !row.getBucket().equals(KeyBucket.NAME))
                .forEach(rows::add));
    return new LeasesAndAccounts(rows);
  }

  /// The tree of API v2. It has no nodes if the delta has left it out.
  public static V2Nodes v2(Path file) {
    return () ->
        new V2Nodes.Cursor() {
          private final DeltaReader reader = new DeltaReader(file);
          private Iterator<ByteString> nodes = Collections.emptyIterator();

          @Override
          public byte @Nullable [] next() {
            while (!nodes.hasNext()) {
              ChangesResponse message = reader.next();
              if (message == null) {
                return null;
              }
              nodes = message.getV2NodesList().iterator();
            }
            return nodes.next().toByteArray();
          }

          @Override
          public void close() {
            reader.close();
          }
        };
  }

  public static List<ClockSample> clock(Path file) {
    var samples = new ArrayList<ClockSample>();
    forEach(file, message -> samples.addAll(message.getClockList()));
    return samples;
  }

  private static void forEach(Path file, Consumer<ChangesResponse> action) {
    try (var reader = new DeltaReader(file)) {
      for (ChangesResponse message = reader.next(); message != null; message = reader.next()) {
        action.accept(message);
      }
    }
  }

  /// The next message, or null at the end.
  @Nullable ChangesResponse next() {
    try {
      return ChangesResponse.parseDelimitedFrom(in);
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }

  @Override
  public void close() {
    try {
      in.close();
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
  }
}
