package io.kvorum.node.server.watch;

import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.server.api.ResponseWriter;
import org.jspecify.annotations.Nullable;

/// Converts events to protobuf, at most once in each form, however many watchers receive them.
final class EventWriter {
  /// The overhead of a key-value pair beyond its bytes.
  private static final int OVERHEAD_BYTES = 64;

  private EventWriter() {}

  /// An event with its cached protobuf forms.
  static final class Written {
    private final Event event;
    private io.kvorum.node.proto.mvcc.@Nullable Event plain;
    private io.kvorum.node.proto.mvcc.@Nullable Event withPrevious;

    Written(Event event) {
      this.event = event;
    }

    Event event() {
      return event;
    }

    io.kvorum.node.proto.mvcc.Event form(boolean previousWanted) {
      if (previousWanted && event.previous() != null) {
        if (withPrevious == null) {
          withPrevious = ResponseWriter.event(event, true);
        }
        return withPrevious;
      }
      if (plain == null) {
        plain = ResponseWriter.event(event, false);
      }
      return plain;
    }

    /// The approximate size of the event in a response.
    long bytes(boolean previousWanted) {
      KeyValue previous = event.previous();
      return bytesOf(event.current())
          + (previousWanted && previous != null ? bytesOf(previous) : 0);
    }

    private static long bytesOf(KeyValue kv) {
      return (long) OVERHEAD_BYTES + kv.key().length() + kv.value().length();
    }
  }
}
