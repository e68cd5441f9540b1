package io.kvorum.node.server.api.auth;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.kv.auth.Access;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.TenantUsage;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.tenancy.AccountsRequest;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.ListedRole;
import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.SetOwnerResponse;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.SetTenantResponse;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.kv.ResponseWriter;
import io.kvorum.node.server.api.kv.ViewRead;
import io.kvorum.node.transport.rpc.CallScope;
import org.jspecify.annotations.Nullable;

/// The Tenancy service: what a program needs to manage many accounts.
public final class TenancyService extends TenancyGrpc.TenancyImplBase {
  private final Backend backend;
  private final WriteAdmission admission;

  public TenancyService(Backend backend, WriteAdmission admission) {
    this.backend = backend;
    this.admission = admission;
  }

  @Override
  public void accounts(AccountsRequest request, StreamObserver<AccountsResponse> client) {
    new ViewRead<>(backend, CallScope.current(), client) {
      private final AccountsResponse.Builder response = AccountsResponse.newBuilder();

      @Override
      protected long maxRows(ReadView view) {
        return view.accounts().roles().size();
      }

      @Override
      protected @Nullable AuthRejection rejection(Access access, ReadView view) {
        return access.root();
      }

      @Override
      protected Outcome read(ReadView view, ResponseBudget room) {
        list(view, response.clear());
        return new Outcome.AccountsChanged(view.revision());
      }

      @Override
      protected AccountsResponse response(Outcome.Success success) {
        AccountsResponse built = response.build();
        // The call lives on while its client is slow.
        response.clear();
        return built;
      }
    }.start(false);
  }

  private static void list(ReadView view, AccountsResponse.Builder response) {
    Accounts accounts = view.accounts();
    response.setEnabled(accounts.enabled()).setDecided(accounts.isDecided());
    for (User user : accounts.users()) {
      response
          .addUsersBuilder()
          .setName(user.name())
          .addAllRoles(user.roles())
          .setNoPassword(user.passwordless())
          .setPasswordRevision(user.changedAt());
    }
    for (AuthRole role : accounts.roles()) {
      ListedRole.Builder listed =
          response.addRolesBuilder().setName(role.name()).setOwner(role.owner());
      role.permissions()
          .forEach(permission -> listed.addPermissions(AuthService.written(permission)));
      Tenant tenant = role.tenant();
      if (tenant != null) {
        TenantUsage usage = view.usage(tenant);
        listed
            .setKeys(usage.keys())
            .setBytes(usage.bytes())
            .setLeases(usage.leases())
            .setMaxLeases(Tenant.MAX_LEASES)
            .getTenantBuilder()
            .setPrefix(ResponseWriter.bytes(tenant.prefix()))
            .setQuotaBytes(tenant.quotaBytes());
      }
    }
  }

  @Override
  public void setTenant(SetTenantRequest request, StreamObserver<SetTenantResponse> client) {
    var tenant =
        new Tenant(
            Bytes.wrap(request.getTenant().getPrefix().toByteArray()),
            request.getTenant().getQuotaBytes());
    admission.propose(
        new AuthCommand.SetTenant(request.getRole(), tenant),
        new UnaryCall<>(backend, CallScope.current(), client) {
          @Override
          protected void succeeded(Answer answer) {
            respond(SetTenantResponse.getDefaultInstance());
          }
        });
  }

  @Override
  public void setOwner(SetOwnerRequest request, StreamObserver<SetOwnerResponse> client) {
    admission.propose(
        new AuthCommand.SetOwner(request.getRole(), request.getOwner()),
        new UnaryCall<>(backend, CallScope.current(), client) {
          @Override
          protected void succeeded(Answer answer) {
            respond(SetOwnerResponse.getDefaultInstance());
          }
        });
  }
}
