package io.kvorum.node.runtime.http;

import io.kvorum.node.core.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/// The memory budget for large request bodies, shared by all connections. A request that does not
/// fit waits unread until memory is released.
public final class UploadMemory {

  private final long capacity;
  private final ArrayDeque<Waiting> line = new ArrayDeque<>();

  /// Invariant: 0 ≤ taken ≤ capacity.
  private long taken;

  private record Waiting(long bytes, Runnable granted) {}

  public UploadMemory(long capacity) {
    this.capacity = capacity;
  }

  /// Reserves memory, now or later. `granted` then runs, on any thread.
  public void take(long bytes, Runnable granted) {
    Invariant.check(bytes <= capacity, "a body of %d bytes fits into %d", bytes, capacity);
    synchronized (this) {
      if (!line.isEmpty() || taken + bytes > capacity) {
        line.add(new Waiting(bytes, granted));
        return;
      }
      taken += bytes;
    }
    granted.run();
  }

  /// Releases memory.
  public void give(long bytes) {
    List<Runnable> granted = new ArrayList<>();
    synchronized (this) {
      taken -= bytes;
      Invariant.check(taken >= 0, "room is given back once");
      while (!line.isEmpty() && taken + line.peek().bytes() <= capacity) {
        Waiting next = line.remove();
        taken += next.bytes();
        granted.add(next.granted());
      }
    }
    granted.forEach(Runnable::run);
  }

  /// Cancels a waiting reservation.
  ///
  /// @return false if the memory was already granted, and must be released
  public synchronized boolean leave(Runnable granted) {
    for (Iterator<Waiting> waiting = line.iterator(); waiting.hasNext(); ) {
      if (waiting.next().granted().equals(granted)) {
        waiting.remove();
        return true;
      }
    }
    return false;
  }

  synchronized long taken() {
    return taken;
  }
}
