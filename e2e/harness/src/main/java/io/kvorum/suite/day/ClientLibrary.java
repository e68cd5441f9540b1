package io.kvorum.suite.day;

import com.google.common.io.Closer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// A stock client library with its default settings. Whatever is retried or resumed behind this
/// interface, the library has done.
public interface ClientLibrary {

  /// One client. It has at most one call, one lock and one watch at a time.
  interface Connection {
    /// Returns the revision.
    long put(String key, String value) throws IOException;

    /// Reads the keys and values, and returns their number.
    long list(String prefix) throws IOException;

    /// Takes a free lock in the library's way. Its key begins with `name`.
    void lock(String name, Duration ttl) throws IOException;

    /// Renews the lock's lease, if the library leaves that to the application.
    void renew() throws IOException;

    void watch(String key, long revision) throws IOException;

    void close();
  }

  /// What a client tells its application between calls.
  sealed interface Notice {
    record Event(long revision) implements Notice {}

    /// The library does not resume the watch.
    record WatchEnded(String reason) implements Notice {}

    record SessionLost(String reason) implements Notice {}
  }

  String name();

  /// Whether a client can have more than one endpoint.
  boolean takesList();

  /// Opens a client. The timeout applies to each call.
  Connection connect(Access access, Duration timeout, Consumer<Notice> notices) throws IOException;

  /// Starts every library. The closer ends them.
  static List<ClientLibrary> startAll(Closer closer) throws IOException {
    return List.of(
        closer.register(new LibraryProcess("go", /* takesList= */ true, "goclient", "commands")),
        new JetcdLibrary(),
        closer.register(
            new LibraryProcess("python-etcd3", /* takesList= */ false, "pyclient", "etcd3")),
        closer.register(new LibraryProcess("aetcd", /* takesList= */ false, "pyclient", "aetcd")),
        // With a list it can deadlock on etcd: see the limits in ordinary-day.md.
        closer.register(new LibraryProcess("node-etcd3", /* takesList= */ false, "nodeclient")));
  }
}
