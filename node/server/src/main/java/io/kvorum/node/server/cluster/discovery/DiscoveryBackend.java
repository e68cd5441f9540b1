package io.kvorum.node.server.cluster.discovery;

import java.io.IOException;
import java.util.List;

/// The service where the members of a new cluster register. An `IOException` means that it is
/// unreachable, and may be retried. An invalid response fails the start.
interface DiscoveryBackend extends AutoCloseable {

  /// A registered candidate for the initial cluster.
  ///
  /// @param id in hexadecimal
  /// @param value `name=peerURL` for each URL, joined by commas
  /// @param created orders the registrations
  record Registered(String id, String value, long created) {}

  /// The registered members, earliest first.
  ///
  /// @param index the service's index at the time of the listing, for waiting on later changes
  record Listing(List<Registered> members, long index) {
    public Listing {
      members = List.copyOf(members);
    }
  }

  /// Returns the size of the initial cluster.
  int size() throws IOException, InterruptedException;

  Listing list() throws IOException, InterruptedException;

  /// Registers a member; false when it is registered already.
  boolean register(String id, String value) throws IOException, InterruptedException;

  /// Waits for a change under the token at or after an index. Returns false on timeout.
  boolean awaitChange(long index) throws IOException, InterruptedException;

  @Override
  void close();
}
