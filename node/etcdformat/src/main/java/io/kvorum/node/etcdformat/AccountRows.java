package io.kvorum.node.etcdformat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Permission;
import io.kvorum.node.proto.auth.UserAddOptions;
import java.util.List;

/// How etcd writes users and roles: the name, and the `authpb` message.
public final class AccountRows {

  /// Kvorum's own field of a role. etcd skips it.
  private static final int ROLE_OWNER = 1000;

  private AccountRows() {}

  public static byte[] value(User user) {
    return io.kvorum.node.proto.auth.User.newBuilder()
        .setName(ByteString.copyFromUtf8(user.name()))
        .setPassword(ByteString.copyFromUtf8(user.passwordHash()))
        .addAllRoles(user.roles())
        .setOptions(UserAddOptions.newBuilder().setNoPassword(user.passwordless()))
        .build()
        .toByteArray();
  }

  public static byte[] value(AuthRole role) {
    var value =
        io.kvorum.node.proto.auth.Role.newBuilder().setName(ByteString.copyFromUtf8(role.name()));
    for (Permission permission : role.permissions()) {
      value.addKeyPermission(
          io.kvorum.node.proto.auth.Permission.newBuilder()
              .setPermType(
                  switch (permission.type()) {
                    case READ -> io.kvorum.node.proto.auth.Permission.Type.READ;
                    case WRITE -> io.kvorum.node.proto.auth.Permission.Type.WRITE;
                    case READ_WRITE -> io.kvorum.node.proto.auth.Permission.Type.READWRITE;
                  })
              .setKey(UnsafeByteOperations.unsafeWrap(permission.key().array()))
              .setRangeEnd(UnsafeByteOperations.unsafeWrap(permission.rangeEnd().array())));
    }
    if (!role.owner().isEmpty()) {
      var owner =
          UnknownFieldSet.Field.newBuilder()
              .addLengthDelimited(ByteString.copyFromUtf8(role.owner()));
      value.setUnknownFields(
          UnknownFieldSet.newBuilder().addField(ROLE_OWNER, owner.build()).build());
    }
    return value.build().toByteArray();
  }

  /// @param authRevision the backup's auth revision
  static User user(byte[] value, long authRevision) {
    try {
      var user = io.kvorum.node.proto.auth.User.parseFrom(value);
      return new User(
          name(user.getName()),
          user.getPassword().toStringUtf8(),
          user.getOptions().getNoPassword(),
          user.getRolesList().stream().sorted().toList(),
          authRevision);
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedBackupException("cannot parse a user: " + e.getMessage());
    }
  }

  static AuthRole role(byte[] value) {
    try {
      var role = io.kvorum.node.proto.auth.Role.parseFrom(value);
      List<ByteString> owner =
          role.getUnknownFields().getField(ROLE_OWNER).getLengthDelimitedList();
      return new AuthRole(
          name(role.getName()),
          role.getKeyPermissionList().stream().map(AccountRows::permission).toList(),
          null,
          owner.isEmpty() ? "" : owner.getLast().toStringUtf8());
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedBackupException("cannot parse a role: " + e.getMessage());
    }
  }

  /// etcd takes any bytes. To replace some would lock a user out, or merge two.
  public static String name(ByteString name) {
    if (!name.isValidUtf8()) {
      throw new DamagedBackupException(
          "the name of a user or role is not UTF-8; replace it in etcd");
    }
    return name.toStringUtf8();
  }

  public static Permission permission(io.kvorum.node.proto.auth.Permission permission) {
    Permission.Type type =
        switch (permission.getPermType()) {
          case READ -> Permission.Type.READ;
          case WRITE -> Permission.Type.WRITE;
          case READWRITE -> Permission.Type.READ_WRITE;
          case UNRECOGNIZED -> throw new DamagedBackupException("a permission has an unknown type");
        };
    return new Permission(
        type,
        Bytes.wrap(permission.getKey().toByteArray()),
        Bytes.wrap(permission.getRangeEnd().toByteArray()));
  }
}
