package io.kvorum.node.proxy.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.transport.rpc.Methods;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Rewrites forwarded calls: applies the namespace, caches reads, and evicts cached reads on
/// writes. [Methods] says which of these applies to a method.
///
/// Calls with credentials bypass the cache, so that no user sees what another has read.
final class KeyCalls {

  private final Namespace namespace;
  private final RangeCache cache;
  private final ProxyMetrics metrics;

  /// By full method name. Each call gets a rewriter of its own.
  private final Map<String, Supplier<MessageRewriter>> rewriters = new HashMap<>();

  KeyCalls(Namespace namespace, RangeCache cache, ProxyMetrics metrics) {
    this.namespace = namespace;
    this.cache = cache;
    this.metrics = metrics;
    addWrites();
    if (!namespace.isEmpty()) {
      addNamespaceOnly();
    }
  }

  /// The rewriter for a call of this method, by the call's headers.
  Function<Metadata, MessageRewriter> of(MethodDescriptor<?, ?> method) {
    String name = method.getFullMethodName();
    Supplier<MessageRewriter> rewriter = rewriters.getOrDefault(name, () -> MessageRewriter.NONE);
    return switch (Methods.named(name).proxying()) {
      case FORWARD, OWN -> _ -> MessageRewriter.NONE;
      case REWRITE -> _ -> rewriter.get();
      case CACHE -> headers -> new CachedRange(CallerCredentials.of(headers));
      case CLEAR -> _ -> new ClearingCache(rewriter.get());
    };
  }

  private void addWrites() {
    add(
        KVGrpc.getPutMethod(),
        namespace::in,
        namespace::stripped,
        (put, answer) -> cache.written(put.getKey(), answer.getHeader().getRevision()));
    add(
        KVGrpc.getDeleteRangeMethod(),
        namespace::in,
        namespace::stripped,
        (delete, answer) -> written(delete.getKey(), delete.getRangeEnd(), answer.getHeader()));
    add(KVGrpc.getTxnMethod(), namespace::in, namespace::stripped, this::written);
    add(
        KVGrpc.getCompactMethod(),
        m -> m,
        m -> m,
        (_, answer) -> cache.written(answer.getHeader().getRevision()));
    add(
        LeaseGrpc.getLeaseRevokeMethod(),
        m -> m,
        m -> m,
        (_, answer) -> cache.written(answer.getHeader().getRevision()));
  }

  /// The names of locks and elections are key prefixes.
  private void addNamespaceOnly() {
    add(KVGrpc.getRangeStreamMethod(), namespace::in, namespace::stripped);
    add(LeaseGrpc.getLeaseTimeToLiveMethod(), m -> m, namespace::stripped);
    add(
        LockGrpc.getLockMethod(),
        m -> m.toBuilder().setName(namespace.name(m.getName())).build(),
        m -> m.toBuilder().setKey(namespace.stripped(m.getKey())).build());
    add(
        LockGrpc.getUnlockMethod(),
        m -> m.toBuilder().setKey(namespace.key(m.getKey())).build(),
        m -> m);
    add(
        ElectionGrpc.getCampaignMethod(),
        m -> m.toBuilder().setName(namespace.name(m.getName())).build(),
        namespace::stripped);
    add(
        ElectionGrpc.getProclaimMethod(),
        m -> m.hasLeader() ? m.toBuilder().setLeader(namespace.in(m.getLeader())).build() : m,
        m -> m);
    add(
        ElectionGrpc.getResignMethod(),
        m -> m.hasLeader() ? m.toBuilder().setLeader(namespace.in(m.getLeader())).build() : m,
        m -> m);
    for (var method : List.of(ElectionGrpc.getLeaderMethod(), ElectionGrpc.getObserveMethod())) {
      add(
          method,
          m -> m.toBuilder().setName(namespace.name(m.getName())).build(),
          namespace::stripped);
    }
  }

  private <Q extends Message, S extends Message> void add(
      MethodDescriptor<Q, S> method, UnaryOperator<Q> request, UnaryOperator<S> response) {
    add(method, request, response, (_, _) -> {});
  }

  /// @param evict removes from the cache what a request and its response have made stale
  private <Q extends Message, S extends Message> void add(
      MethodDescriptor<Q, S> method,
      UnaryOperator<Q> request,
      UnaryOperator<S> response,
      BiConsumer<Q, S> evict) {
    var requests = new Codec<>(parser(method.getRequestMarshaller()), request);
    var responses = new Codec<>(parser(method.getResponseMarshaller()), response);
    rewriters.put(method.getFullMethodName(), () -> new Rewritten<>(requests, responses, evict));
  }

  @SuppressWarnings("unchecked") // A message's parser yields that message's type.
  private static <M extends Message> Parser<M> parser(MethodDescriptor.Marshaller<M> marshaller) {
    M prototype = ((MethodDescriptor.PrototypeMarshaller<M>) marshaller).getMessagePrototype();
    return (Parser<M>) Objects.requireNonNull(prototype).getParserForType();
  }

  private void written(TxnRequest request, TxnResponse answer) {
    for (RequestOp operation :
        answer.getSucceeded() ? request.getSuccessList() : request.getFailureList()) {
      switch (operation.getRequestCase()) {
        case REQUEST_PUT ->
            cache.written(operation.getRequestPut().getKey(), answer.getHeader().getRevision());
        case REQUEST_DELETE_RANGE ->
            written(
                operation.getRequestDeleteRange().getKey(),
                operation.getRequestDeleteRange().getRangeEnd(),
                answer.getHeader());
        // A nested transaction clears the cache. Finding its branch is not worth the effort.
        case REQUEST_TXN -> cache.written(answer.getHeader().getRevision());
        case REQUEST_RANGE, REQUEST_NOT_SET -> {}
      }
    }
  }

  private void written(ByteString key, ByteString end, ResponseHeader header) {
    if (end.isEmpty()) {
      cache.written(key, header.getRevision());
    } else {
      cache.written(header.getRevision());
    }
  }

  private static boolean onlyReads(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
        .allMatch(each ->
            each.hasRequestTxn() ? onlyReads(each.getRequestTxn()) : each.hasRequestRange());
  }

  /// The parser of a message type, and its rewrite for the namespace.
  private record Codec<M extends Message>(Parser<M> parser, UnaryOperator<M> change) {
    M read(RawMessage raw) throws InvalidProtocolBufferException {
      return parser.parseFrom(raw.bytes());
    }
  }

  /// A call whose messages are parsed.
  private final class Rewritten<Q extends Message, S extends Message> implements MessageRewriter {
    private final Codec<Q> requests;
    private final Codec<S> answers;
    private final BiConsumer<Q, S> answered;
    private @Nullable Q request;

    Rewritten(Codec<Q> requests, Codec<S> answers, BiConsumer<Q, S> answered) {
      this.requests = requests;
      this.answers = answers;
      this.answered = answered;
    }

    @Override
    public RawMessage request(RawMessage raw) throws InvalidProtocolBufferException {
      Q read = requests.read(raw);
      request = read;
      return namespace.isEmpty() ? raw : RawMessage.of(requests.change().apply(read).toByteArray());
    }

    @Override
    public boolean mayWrite() {
      return !(request instanceof TxnRequest txn && onlyReads(txn));
    }

    @Override
    public RawMessage response(RawMessage raw) throws InvalidProtocolBufferException {
      S read = answers.read(raw);
      if (request != null) {
        answered.accept(request, read);
      }
      return namespace.isEmpty() ? raw : RawMessage.of(answers.change().apply(read).toByteArray());
    }
  }

  /// A range call that may use the cache.
  private final class CachedRange implements MessageRewriter {
    private final boolean mayBeKept;
    private final RangeCache.Asked asked = cache.asked();
    private @Nullable ByteString key;
    private @Nullable RawMessage known;

    /// A call that requires a leader bypasses the cache, because only a member can check that.
    CachedRange(CallerCredentials identity) {
      this.mayBeKept = !identity.isNamed() && identity.leader() == null;
    }

    @Override
    public RawMessage request(RawMessage raw) throws InvalidProtocolBufferException {
      RangeRequest request = RangeRequest.parseFrom(raw.bytes());
      key = mayBeKept ? RangeCache.key(request) : null;
      if (key != null && request.getSerializable()) {
        known = cache.find(key);
        (known == null ? metrics.cacheMisses : metrics.cacheHits).increment();
      }
      return namespace.isEmpty() ? raw : RawMessage.of(namespace.in(request).toByteArray());
    }

    @Override
    public @Nullable RawMessage answer() {
      return known;
    }

    @Override
    public RawMessage response(RawMessage raw) throws InvalidProtocolBufferException {
      RawMessage seen =
          namespace.isEmpty()
              ? raw
              : RawMessage.of(
                  namespace.stripped(RangeResponse.parseFrom(raw.bytes())).toByteArray());
      if (key != null && RangeCache.mayBeKept(seen)) {
        cache.keep(key, seen, header(seen).getRevision(), asked);
      }
      return seen;
    }

    /// Parses only the header, because many keys may follow it.
    private static ResponseHeader header(RawMessage raw) throws InvalidProtocolBufferException {
      try {
        CodedInputStream in = CodedInputStream.newInstance(raw.bytes());
        return WireFormat.getTagFieldNumber(in.readTag()) == RangeResponse.HEADER_FIELD_NUMBER
            ? ResponseHeader.parseFrom(in.readByteArray())
            : RangeResponse.parseFrom(raw.bytes()).getHeader();
      } catch (InvalidProtocolBufferException e) {
        throw e;
      } catch (IOException e) {
        throw new UncheckedIOException("reading from memory failed", e);
      }
    }
  }

  /// A call that clears the whole cache when its response arrives.
  private final class ClearingCache implements MessageRewriter {
    private final MessageRewriter rewriting;

    ClearingCache(MessageRewriter rewriting) {
      this.rewriting = rewriting;
    }

    @Override
    public RawMessage request(RawMessage raw) throws InvalidProtocolBufferException {
      return rewriting.request(raw);
    }

    @Override
    public RawMessage response(RawMessage raw) throws InvalidProtocolBufferException {
      cache.forget();
      return rewriting.response(raw);
    }
  }
}
