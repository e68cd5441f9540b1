package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.KeyValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An event for any number of watchers. It is encoded at most once with its previous version, and
/// once without.
final class SharedEvent {
  /// The overhead of a key-value pair beyond its bytes.
  private static final int OVERHEAD_BYTES = 64;

  private final Event event;
  private final long currentBytes;
  private final long previousBytes;
  private @Nullable EncodedEvent plain;
  private @Nullable EncodedEvent withPrevious;

  private SharedEvent(Event event) {
    this.event = event;
    this.currentBytes = bytesOf(event.current());
    this.previousBytes = bytesOf(event.previous());
  }

  static List<SharedEvent> allOf(List<Event> events) {
    var shared = new ArrayList<SharedEvent>(events.size());
    for (Event event : events) {
      shared.add(new SharedEvent(event));
    }
    return shared;
  }

  private static long bytesOf(@Nullable KeyValue kv) {
    return kv == null ? 0 : (long) OVERHEAD_BYTES + kv.key().length() + kv.value().length();
  }

  Event event() {
    return event;
  }

  EncodedEvent encoded(boolean previousWanted) {
    if (previousWanted && event.previous() != null) {
      if (withPrevious == null) {
        withPrevious = new EncodedEvent(event.kind(), event.current(), event.previous());
      }
      return withPrevious;
    }
    if (plain == null) {
      plain = new EncodedEvent(event.kind(), event.current(), null);
    }
    return plain;
  }

  /// The approximate size of the event in a response.
  long bytes(boolean previousWanted) {
    return currentBytes + (previousWanted ? previousBytes : 0);
  }

  /// The approximate memory of the event once it is encoded in both ways.
  long heldBytes() {
    return event.bytes()
        + 2 * (currentBytes - EncodedEvent.uncopiedBytes(event.current()))
        + (previousBytes - EncodedEvent.uncopiedBytes(event.previous()));
  }
}
