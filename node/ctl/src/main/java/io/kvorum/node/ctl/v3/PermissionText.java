package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.auth.Permission;
import java.util.ArrayList;
import java.util.List;

/// Formats permissions as etcdctl does.
final class PermissionText {

  private PermissionText() {}

  /// Describes a role's permissions. Root has full access without explicit permissions.
  static List<String> lines(String role, List<Permission> permissions) {
    var lines = new ArrayList<String>();
    lines.add("Role " + role);
    boolean isRoot = role.equals("root") && permissions.isEmpty();
    lines.add("KV Read:");
    lines.addAll(
        isRoot ? List.of("\t[, <open ended>") : granted(permissions, Permission.Type.READ));
    lines.add("KV Write:");
    lines.addAll(
        isRoot ? List.of("\t[, <open ended>") : granted(permissions, Permission.Type.WRITE));
    return lines;
  }

  private static List<String> granted(List<Permission> permissions, Permission.Type type) {
    var lines = new ArrayList<String>();
    for (Permission permission : permissions) {
      if (permission.getPermType() == type
          || permission.getPermType() == Permission.Type.READWRITE) {
        lines.add("\t" + range(permission));
      }
    }
    return lines;
  }

  private static String range(Permission permission) {
    String key = permission.getKey().toStringUtf8();
    ByteString end = permission.getRangeEnd();
    if (end.isEmpty()) {
      return key;
    }
    if (end.equals(KeySpan.ZERO)) {
      return "[" + key + ", <open ended>";
    }
    boolean isPrefix = end.equals(KeySpan.endOfPrefix(permission.getKey()));
    return "[" + key + ", " + end.toStringUtf8() + ")" + (isPrefix ? " (prefix " + key + ")" : "");
  }

  /// The key or range that a permission applies to.
  static String subject(Permission permission) {
    String key = permission.getKey().toStringUtf8();
    ByteString end = permission.getRangeEnd();
    if (end.isEmpty()) {
      return "key " + key;
    }
    return end.equals(KeySpan.ZERO)
        ? "range [" + key + ", <open ended>"
        : "range [" + key + ", " + end.toStringUtf8() + ")";
  }
}
