package io.kvorum.node.core.kv.model;

/// An operation in a branch of a transaction. An empty request operation is rejected earlier, with
/// `Outcome.KeyNotFound`.
public sealed interface Operation
    permits RangeQuery, Command.Put, Command.DeleteRange, Command.Txn {}
