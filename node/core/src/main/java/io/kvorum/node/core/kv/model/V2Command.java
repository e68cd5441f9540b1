package io.kvorum.node.core.kv.model;

/// A change of the API v2 tree. Paths start with a slash and end without one; the root is "/".
/// Times are nanoseconds since 1970 on the proposer's clock, so every member applies the same
/// values. `expiration` is 0 for a node that never expires.
public sealed interface V2Command extends Command {

  /// When the proposer made the command.
  long now();

  /// No request can hold a longer path. Each ancestor directory has a row with its own path, so a
  /// path costs up to a quarter of its length squared.
  int MAX_PATH_LENGTH = 16 * 1024;

  static boolean isPath(String text) {
    return text.equals("/")
        || (text.startsWith("/")
            && !text.endsWith("/")
            && !text.contains("//")
            && text.length() <= MAX_PATH_LENGTH);
  }

  /// When the written node expires.
  ///
  /// @param refresh keeps the value and notifies no watcher
  record Lifetime(long expiration, boolean refresh) {
    public static final Lifetime ENDLESS = new Lifetime(0, false);
  }

  /// Creates or replaces a file, or creates a directory.
  record Set(String path, boolean directory, String value, Lifetime lifetime, long now)
      implements V2Command {}

  /// Creates a node that must not exist yet. With `unique`, it creates a child of the path, named
  /// after the new index.
  record Create(
      String path, boolean directory, String value, boolean unique, Lifetime lifetime, long now)
      implements V2Command {}

  /// Changes value and lifetime of a file, or the lifetime of a directory.
  record Update(String path, String value, Lifetime lifetime, long now) implements V2Command {}

  /// The conditions that a node must meet. An empty value or an index of 0 matches anything.
  record Expected(String value, long index) {}

  record CompareAndSwap(String path, Expected expected, String value, Lifetime lifetime, long now)
      implements V2Command {}

  record Delete(String path, boolean directory, boolean recursive, long now) implements V2Command {}

  record CompareAndDelete(String path, Expected expected, long now) implements V2Command {}

  /// Deletes every node that has expired.
  record Expire(long now) implements V2Command {}
}
