package io.kvorum.node.transport.limits;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.spi.LoggingEventBuilder;

/// The unit of fair queueing: the work of one owner on one connection. Owners get equal shares, and
/// so do the connections of one owner. More connections therefore get a client nothing.
///
/// | caller | owner |
/// |---|---|
/// | a tenant's user, authenticated by token or certificate | the tenant |
/// | another authenticated user | the user |
/// | not authenticated, as in a login | its IP address |
/// | anybody, while auth is off | its connection |
///
/// @param owner equal owners are the same object, so that they can be weak keys
/// @param user empty if none is authenticated
/// @param tenant the tenant's prefix; empty if there is none
public record Flow(Object owner, Object connection, String user, String tenant) {
  /// The [#group] of all callers without an authenticated user.
  static final Object ANONYMOUS = "";

  /// The flow of a connection, or of the process's own work, that is its own owner.
  public static Flow of(Object owner) {
    return new Flow(owner, owner, "", "");
  }

  public static Flow ofUser(String user, String tenant, Object connection) {
    String owner = tenant.isEmpty() ? "user " + user : "tenant " + tenant;
    return new Flow(owner.intern(), connection, user, tenant);
  }

  static Flow ofAddress(@Nullable SocketAddress remote, Object connection) {
    return remote instanceof InetSocketAddress address
        ? new Flow(address.getHostString().intern(), connection, "", "")
        : of(connection);
  }

  /// The owner, for work that is done for many connections at once. All callers that are not
  /// authenticated are one group.
  public Object group() {
    return isAuthenticated() ? owner : ANONYMOUS;
  }

  public boolean isAuthenticated() {
    return !user.isEmpty();
  }

  /// Adds the client to a log line's fields.
  public LoggingEventBuilder addTo(LoggingEventBuilder line) {
    return line.addKeyValue("user", user).addKeyValue("remote", connection::toString);
  }

  /// Names the client for a log line.
  @Override
  public String toString() {
    return user.isEmpty() ? connection.toString() : "user " + user + " at " + connection;
  }
}
