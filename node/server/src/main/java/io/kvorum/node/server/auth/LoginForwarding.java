package io.kvorum.node.server.auth;

import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// Logins that need no progress of this member. etcd's Go client logs in before each stream. Once
/// it is sent away, it could not otherwise come back to renew its leases.
///
/// The password is checked against accounts that may be stale. The entry names their revision, so
/// it fails if they are.
///
/// @param leader proposes the entry, and completes when it has applied it
public record LoginForwarding(
    BooleanSupplier isOn,
    Function<AuthCommand.Authenticate, CompletableFuture<Outcome.Authenticated>> leader) {}
