package io.kvorum.console;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.net.tls.CommonName;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleGetRequest;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The keys that a user may read. Nothing else is asked for, so a restricted user sees no error.
///
/// @param user empty without authentication
/// @param readable sorted, and apart from each other; so is `writable`
record VisibleKeys(Client client, String user, List<KeySpan> readable, List<KeySpan> writable) {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// Asks the store for the user's own roles.
  static VisibleKeys of(Client client, ClientConfig.Tls tls) throws ClientFailure, IOException {
    List<KeySpan> all = List.of(KeySpan.EVERYTHING);
    String user =
        client.user().isEmpty() && !tls.certFile().isEmpty() ? commonName(tls) : client.user();
    if (user.isEmpty() || (client.user().isEmpty() && readsAll(client))) {
      return new VisibleKeys(client, user, all, all);
    }
    var permissions = new ArrayList<Permission>();
    for (String role :
        client
            .read(
                AuthGrpc.getUserGetMethod(), AuthUserGetRequest.newBuilder().setName(user).build())
            .getRolesList()) {
      if (role.equals("root")) {
        return new VisibleKeys(client, user, all, all);
      }
      permissions.addAll(
          client
              .read(
                  AuthGrpc.getRoleGetMethod(),
                  AuthRoleGetRequest.newBuilder().setRole(role).build())
              .getPermList());
    }
    return new VisibleKeys(
        client,
        user,
        merged(permissions, Permission.Type.WRITE),
        merged(permissions, Permission.Type.READ));
  }

  /// Permissions are checked before the revision, so this reads no key.
  private static boolean readsAll(Client client) throws IOException {
    try {
      var _ =
          client.read(
              KVGrpc.getRangeMethod(),
              KeySpan.EVERYTHING.range().setRevision(Long.MAX_VALUE).build());
      return true;
    } catch (ClientFailure e) {
      return Rejection.of(e).kind != Rejection.Kind.DENIED;
    }
  }

  private static String commonName(ClientConfig.Tls tls) throws IOException {
    try {
      return CommonName.of(Pem.certificates(Pem.read(Path.of(tls.certFile()))).getFirst());
    } catch (GeneralSecurityException e) {
      throw new Rejection(
          Rejection.Kind.STORE, "cannot read " + tls.certFile() + ": " + e.getMessage());
    }
  }

  static List<KeySpan> merged(List<Permission> permissions, Permission.Type without) {
    var merged = new ArrayList<KeySpan>();
    permissions.stream()
        .filter(each -> each.getPermType() != without)
        .flatMap(each ->
            new KeySpan(each.getKey(), each.getRangeEnd()).intersect(KeySpan.EVERYTHING).stream())
        .sorted(Comparator.comparing(KeySpan::start, ORDER))
        .forEach(span -> {
          if (merged.isEmpty() || isBefore(merged.getLast().end(), span.start())) {
            merged.add(span);
          } else if (span.end().equals(KeySpan.ZERO)
              || isBefore(merged.getLast().end(), span.end())) {
            merged.add(new KeySpan(merged.removeLast().start(), span.end()));
          }
        });
    return merged;
  }

  private static boolean isBefore(ByteString end, ByteString key) {
    return !end.equals(KeySpan.ZERO) && ORDER.compare(end, key) < 0;
  }

  /// The readable parts of a range.
  List<RemoteStore> within(KeySpan span) {
    return readable.stream()
        .flatMap(each -> each.intersect(span).stream())
        .map(part -> new RemoteStore(client, part))
        .toList();
  }

  RangeResponse range(RangeRequest.Builder request) throws ClientFailure, IOException {
    return client.read(KVGrpc.getRangeMethod(), request.build());
  }

  /// A request for a key that the user may read, for the sake of the revision.
  RangeRequest.Builder probe() {
    if (readable.isEmpty()) {
      throw new Rejection(
          client.user().isEmpty() ? Rejection.Kind.LOGIN_NEEDED : Rejection.Kind.DENIED,
          user + " may read no key");
    }
    return RangeRequest.newBuilder().setKey(readable.getFirst().start()).setCountOnly(true);
  }

  /// The given revision, or for 0 the current one.
  long revision(long wanted) throws ClientFailure, IOException {
    return wanted > 0 ? wanted : range(probe()).getHeader().getRevision();
  }

  long count(KeySpan span, long revision) throws ClientFailure, IOException {
    long count = 0;
    for (RemoteStore part : within(span)) {
      count +=
          range(part.scope().range().setCountOnly(true).setRevision(revision).setSerializable(true))
              .getCount();
    }
    return count;
  }

  /// The first keys of a range; none only if it has none. They need no quorum, because the revision
  /// is given.
  List<KeyValue> first(KeySpan span, RangeRequest.Builder how) throws ClientFailure, IOException {
    for (RemoteStore part : within(span)) {
      RangeResponse page =
          range(
              how.setKey(part.scope().start())
                  .setRangeEnd(part.scope().end())
                  .setSerializable(true));
      if (page.getKvsCount() > 0) {
        return page.getKvsList();
      }
    }
    return List.of();
  }
}
