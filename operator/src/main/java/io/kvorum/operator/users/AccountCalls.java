package io.kvorum.operator.users;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.net.users.ManagedUsers;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthRoleListRequest;
import io.kvorum.node.proto.etcd.AuthStatusRequest;
import io.kvorum.node.proto.etcd.AuthUserAddRequest;
import io.kvorum.node.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.node.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.node.proto.etcd.AuthUserGetRequest;
import io.kvorum.node.proto.etcd.AuthUserListRequest;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.tenancy.AccountsRequest;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.ListedUser;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads and changes the accounts of one store, and checks its passwords. Any thread may call it.
final class AccountCalls {
  /// How often a password is tried against upstream etcd, which does not tell when it was set.
  private static final long CHECK_SECONDS = 15;

  /// The users' loops share one read for this time, unless the operator changes the store.
  private static final Duration CACHE_TTL = Duration.ofSeconds(2);

  /// The time after which a step makes no further call, and leaves the rest to a later step. It
  /// starts again when a password is set. Otherwise a slow store might never get past that call:
  /// each pass generates a new password until the Secret is written.
  private static final Duration MAX_STEP_TIME = Duration.ofSeconds(1);

  /// Stands for the revision of a password that the operator has just set.
  private static final long JUST_SET = -1;

  private final AdminClient stores;
  private final LongSupplier nanos;
  private final AtomicLong writes = new AtomicLong();
  private volatile @Nullable Read last;

  /// The password that each user was last seen to have. It saves logins, which are costly.
  private final Map<String, Password> passwords = new ConcurrentHashMap<>();

  private record Read(StoredAccounts accounts, ClusterSettings settings, long writes, Instant at) {}

  private record Password(String text, long revision) {}

  AccountCalls(AdminClient stores, LongSupplier nanos) {
    this.nanos = nanos;
    this.stores = stores;
  }

  StoredAccounts read(MemberEndpoint member, ClusterSettings settings, Instant now) {
    long before = writes.get();
    Read read = last;
    if (read == null
        || !read.settings().equals(settings)
        || read.writes() != before
        || Duration.between(read.at(), now).abs().compareTo(CACHE_TTL) >= 0) {
      read =
          new Read(
              StoredAccounts.of(
                      stores.call(
                          member,
                          TenancyGrpc.getAccountsMethod(),
                          AccountsRequest.getDefaultInstance()))
                  .lookingUp(settings, range -> hasKeys(member, range)),
              settings,
              before,
              now);
      last = read;
    }
    return read.accounts();
  }

  /// Drops the last read, after somebody else has changed the store.
  void invalidate() {
    writes.incrementAndGet();
  }

  private boolean hasKeys(MemberEndpoint member, TenantKeys.Range range) {
    var request =
        RangeRequest.newBuilder().setKey(range.start()).setRangeEnd(range.end()).setCountOnly(true);
    return stores.call(member, KVGrpc.getRangeMethod(), request.build()).getCount() > 0;
  }

  /// Reads the accounts of upstream etcd, which has no owners and needs a call for each user. Only
  /// the built-in users are managed there, so only their roles are read.
  StoredAccounts readEtcd(MemberEndpoint member, Instant now) {
    var accounts = AccountsResponse.newBuilder().setEnabled(isEnabled(member)).setDecided(true);
    for (String name :
        stores
            .call(member, AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
            .getUsersList()) {
      ListedUser.Builder user =
          accounts
              .addUsersBuilder()
              .setName(name)
              .setPasswordRevision(
                  accounts.getEnabled() ? now.getEpochSecond() / CHECK_SECONDS : 0);
      if (ManagedUsers.isReserved(name)) {
        user.addAllRoles(
            stores
                .call(
                    member,
                    AuthGrpc.getUserGetMethod(),
                    AuthUserGetRequest.newBuilder().setName(name).build())
                .getRolesList());
      }
    }
    stores
        .call(member, AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
        .getRolesList()
        .forEach(name -> accounts.addRolesBuilder().setName(name));
    return StoredAccounts.of(accounts.build());
  }

  private boolean isEnabled(MemberEndpoint member) {
    try {
      return stores
          .call(member, AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance())
          .getEnabled();
    } catch (StoreException e) {
      // etcd 3.4 lacks that call.
      if (e.type() != ErrorType.UNIMPLEMENTED) {
        throw e;
      }
      return !rejection(member, "", "").equals(Optional.of(ErrorType.AUTH_NOT_ENABLED));
    }
  }

  /// Whether the store has this password. It confirms none while authentication is disabled.
  boolean accepts(MemberEndpoint member, ListedUser user, String password) {
    var wanted = new Password(password, user.getPasswordRevision());
    Password known = passwords.get(user.getName());
    boolean accepts =
        wanted.equals(known)
            || new Password(password, JUST_SET).equals(known)
            || rejection(member, user.getName(), password).isEmpty();
    if (accepts) {
      passwords.put(user.getName(), wanted);
    }
    return accepts;
  }

  private Optional<ErrorType> rejection(MemberEndpoint member, String name, String password) {
    try {
      var _ =
          stores.call(
              member,
              AuthGrpc.getAuthenticateMethod(),
              AuthenticateRequest.newBuilder().setName(name).setPassword(password).build());
      return Optional.empty();
    } catch (StoreException e) {
      if (e.type() != ErrorType.AUTH_NOT_ENABLED && e.type() != ErrorType.LOGIN_FAILED) {
        throw e;
      }
      return Optional.of(e.type());
    }
  }

  void perform(MemberEndpoint member, AccountStep.Update step) {
    long beganNanos = nanos.getAsLong();
    for (AccountRules.Change change : step.changes()) {
      if (change.request() instanceof AuthUserDeleteRequest delete) {
        passwords.remove(delete.getName());
      }
      try {
        call(member, change);
      } catch (StoreException e) {
        if (e.type() == ErrorType.OVER_LIMIT) {
          perform(member, step.withoutRoomFor(change));
        }
        throw e;
      } finally {
        writes.incrementAndGet();
      }
      if (change.request() instanceof AuthUserAddRequest add) {
        passwords.put(add.getName(), new Password(add.getPassword(), JUST_SET));
        beganNanos = nanos.getAsLong();
      } else if (change.request() instanceof AuthUserChangePasswordRequest set) {
        passwords.put(set.getName(), new Password(set.getPassword(), JUST_SET));
        beganNanos = nanos.getAsLong();
      } else if (nanos.getAsLong() - beganNanos > MAX_STEP_TIME.toNanos()) {
        return;
      }
    }
  }

  @SuppressWarnings("unchecked") // The method is chosen by the request's class.
  private void call(MemberEndpoint member, AccountRules.Change change) {
    MethodDescriptor<?, ?> method =
        Stream.of(AuthGrpc.getServiceDescriptor(), TenancyGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .filter(each ->
                ((MethodDescriptor.PrototypeMarshaller<?>) each.getRequestMarshaller())
                    .getMessageClass()
                    .isInstance(change.request()))
            .findFirst()
            .orElseThrow();
    var _ = stores.call(member, (MethodDescriptor<Message, ?>) method, change.request());
  }
}
