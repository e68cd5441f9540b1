package io.kvorum.suite.conformance;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.auth.Permission;
import io.kvorum.node.proto.etcd.AuthDisableRequest;
import io.kvorum.node.proto.etcd.AuthEnableRequest;
import io.kvorum.node.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.node.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.node.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.node.proto.etcd.AuthUserRevokeRoleRequest;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// The users and permissions that follow from the steps that both servers carried out. It shares no
/// code with Kvorum, so it can tell whether a rejection has a reason.
final class SequenceState {

  /// The keys from `start` up to `end`, with one character for each byte.
  private record KeySpan(String start, String end) {
    private static final String AFTER_ALL_KEYS = String.valueOf(Character.MAX_VALUE);

    static KeySpan of(ByteString key, ByteString rangeEnd) {
      String start = key.isEmpty() ? "\0" : key.toString(StandardCharsets.ISO_8859_1);
      String end = rangeEnd.toString(StandardCharsets.ISO_8859_1);
      return new KeySpan(
          start, end.isEmpty() ? start + "\0" : end.equals("\0") ? AFTER_ALL_KEYS : end);
    }

    boolean contains(String key) {
      return start.compareTo(key) <= 0 && key.compareTo(end) < 0;
    }
  }

  private record Granted(String role, ByteString key, ByteString rangeEnd) {}

  private record RoleOfUser(String user, String role) {}

  private final Map<Granted, Permission.Type> permissions = new HashMap<>();
  private final Set<RoleOfUser> roles = new HashSet<>();

  /// For each user who could sign in now, an object that is replaced whenever its tokens end.
  private final Map<String, Object> tokens = new HashMap<>();

  private boolean authEnabled;

  static SequenceState after(List<SequenceStep> done) {
    var state = new SequenceState();
    done.forEach(state::add);
    return state;
  }

  void add(SequenceStep done) {
    switch (done.request()) {
      case AuthEnableRequest _ -> authEnabled = true;
      case AuthDisableRequest _ -> {
        authEnabled = false;
        tokens.replaceAll((_, _) -> new Object());
      }
      case AuthUserAddRequest user -> tokens.put(user.getName(), new Object());
      case AuthUserChangePasswordRequest user -> {
        tokens.remove(user.getName());
        if (user.getPassword().equals(Server.PASSWORD)) {
          tokens.put(user.getName(), new Object());
        }
      }
      case AuthUserDeleteRequest user -> {
        tokens.remove(user.getName());
        roles.removeIf(each -> each.user().equals(user.getName()));
      }
      case AuthUserGrantRoleRequest grant ->
          roles.add(new RoleOfUser(grant.getUser(), grant.getRole()));
      case AuthUserRevokeRoleRequest revoke ->
          roles.remove(new RoleOfUser(revoke.getName(), revoke.getRole()));
      case AuthRoleDeleteRequest role -> {
        roles.removeIf(each -> each.role().equals(role.getRole()));
        permissions.keySet().removeIf(each -> each.role().equals(role.getRole()));
      }
      case AuthRoleGrantPermissionRequest grant ->
          permissions.put(
              new Granted(grant.getName(), grant.getPerm().getKey(), grant.getPerm().getRangeEnd()),
              grant.getPerm().getPermType());
      case AuthRoleRevokePermissionRequest revoke ->
          permissions.remove(new Granted(revoke.getRole(), revoke.getKey(), revoke.getRangeEnd()));
      default -> {}
    }
  }

  /// Everybody may while authentication is disabled.
  boolean mayDoAll(String user) {
    return !authEnabled || roles.contains(new RoleOfUser(user, Server.ROOT));
  }

  /// Whether the watch may not read its keys now, or after one of the later steps. Adds those steps
  /// to this state.
  boolean deniesAtSomePoint(SequenceStep.Watch watch, List<SequenceStep> later) {
    Object token = authEnabled ? tokens.get(watch.user()) : null;
    KeySpan keys = KeySpan.of(watch.request().getKey(), watch.request().getRangeEnd());
    for (SequenceStep step : Stream.concat(Stream.of(watch), later.stream()).toList()) {
      add(step);
      boolean signedIn = token != null && token.equals(tokens.get(watch.user()));
      if (authEnabled && !(signedIn && mayRead(watch.user(), keys))) {
        return true;
      }
    }
    return false;
  }

  /// A gap in the user's permissions begins at the first key, or where a permission ends.
  private boolean mayRead(String user, KeySpan keys) {
    List<KeySpan> granted =
        permissions.entrySet().stream()
            .filter(each -> roles.contains(new RoleOfUser(user, each.getKey().role())))
            .filter(each -> each.getValue() != Permission.Type.WRITE)
            .map(each -> KeySpan.of(each.getKey().key(), each.getKey().rangeEnd()))
            .toList();
    Stream<String> ends = granted.stream().map(KeySpan::end).filter(keys::contains);
    return mayDoAll(user)
        || Stream.concat(Stream.of(keys.start()), ends)
            .allMatch(key -> granted.stream().anyMatch(span -> span.contains(key)));
  }
}
