package io.kvorum.node.server.http.v2;

import com.google.protobuf.ByteString;
import io.kvorum.node.core.health.Need;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.V2Event;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.http.BufferedBody;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.ReadBudget;
import io.kvorum.node.transport.limits.Upload;
import io.kvorum.node.transport.port.LoopRounds;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.Methods;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Handles one request under `/v2/keys`. All but slow reads run on the connection's event loop.
final class V2KeysHandler extends BufferedBody {

  /// A streaming watch ends when this many events are queued for its client, or
  /// [V2Inbox#MAX_BYTES].
  private static final int MAX_WAITING = 100;

  private static final String FORM = "application/x-www-form-urlencoded";

  private final Parts parts;
  private final HttpCall call;
  private final String path;
  private final V2Inbox inbox = new V2Inbox(this::inTurn, this::seen, this::lost);
  private final Queue<V2Event> waiting = new ArrayDeque<>();
  private KeysRequest.Watch watch = new KeysRequest.Watch("/", false, false, 0);

  /// A change has a scope of its own, with its entry in the audit log.
  private final CallScope readScope = CallScope.withoutCancellation(reply.memory());

  /// The memory of a response or an event, or of a change until it is applied.
  private final Permit memory = reply.memory().permit();

  private final ReadBudget budget = new ReadBudget(memory);

  private boolean watching;
  private boolean begun;
  private boolean writing;
  private boolean ending;
  private volatile boolean closed;

  /// The handler's dependencies.
  ///
  /// @param nanosNow nanoseconds since the epoch
  record Parts(
      Backend backend,
      RaftStatus raft,
      WriteAdmission admission,
      Predicate<Need> serves,
      V2Watches watches,
      V2Counters counts,
      LongSupplier nanosNow,
      int maxBodyBytes) {}

  /// @param path absolute and normalized
  V2KeysHandler(Parts parts, HttpCall call, String path, HttpReply reply) {
    super(reply, call.maxBodyBytes(parts.maxBodyBytes()));
    this.parts = parts;
    this.call = call;
    this.path = path;
  }

  @Override
  protected HttpAnswer busy() {
    return V2Error.internal(ApiError.TOO_MANY_REQUESTS.text()).answer();
  }

  @Override
  protected void tooLong() {
    reject(V2Error.invalidForm("http: request body too large"));
  }

  @Override
  protected void whole(byte[] body) {
    if (parts.backend().accounts().enabled()) {
      AuditLog.denied(parts.backend().audit(), call);
      reject(V2Error.UNAUTHORIZED);
      return;
    }
    try {
      boolean hasForm =
          (call.method().equals("PUT") || call.method().equals("POST"))
              && call.header("content-type").toLowerCase(Locale.ROOT).startsWith(FORM);
      var form = new Form(hasForm ? body : new byte[0], call.rawQuery());
      if (form.escapedBytes() > reply.memory().machine().requests().replicatedBytes()) {
        tooLong();
        return;
      }
      KeysRequest request = KeysRequest.of(call.method(), path, form, parts.nanosNow().getAsLong());
      if (request instanceof KeysRequest.Change) {
        memory.forceAcquire(Upload.COPIES * (long) body.length);
      }
      perform(request);
    } catch (Form.MalformedFormException e) {
      reject(V2Error.invalidForm(String.valueOf(e.getMessage())));
    } catch (KeysRequest.BadRequestException e) {
      reject(e.error());
    }
  }

  @Override
  public boolean outlivesInput() {
    return !watching;
  }

  private void perform(KeysRequest request) {
    boolean isLocal = request instanceof KeysRequest.Get get && !get.quorum();
    if (!parts.serves().test(isLocal ? Need.DATA : Need.LOG)) {
      HttpAnswer degraded = V2Error.internal(ApiError.DEGRADED.text()).answer();
      respond(degraded.with(List.of(cluster(), HttpAnswer.NO_EFFECT)));
      return;
    }
    switch (request) {
      case KeysRequest.Change change -> admit(change);
      case KeysRequest.Get get when get.quorum() ->
          parts.backend().submit(new Request.ReadIndex(new Quorum(get)));
      case KeysRequest.Get get -> get(get);
      case KeysRequest.Watch wanted -> {
        watch = wanted;
        poll(wanted.from());
      }
    }
  }

  // ---- Changes

  private void admit(KeysRequest.Change change) {
    CallScope scope =
        AuditLog.scopeOf(parts.backend().audit(), call, Methods.Audit.WRITE, reply.memory());
    parts.admission().admit(change.command(), new Changing(scope, change));
  }

  private final class Changing extends UnaryCall<Void> {
    private final KeysRequest.Change change;

    Changing(CallScope scope, KeysRequest.Change change) {
      super(parts.backend(), scope, null);
      this.change = change;
    }

    @Override
    public boolean isOpen() {
      return !closed;
    }

    @Override
    protected void answered(Answer answer) {
      succeeded(answer);
    }

    @Override
    protected void succeeded(Answer answer) {
      changed(change, answer);
    }

    @Override
    public void fail(ApiError error) {
      scope.audit().closed(error.status());
      eventLoop().execute(() -> internal(error));
    }
  }

  private void changed(KeysRequest.Change change, Answer answer) {
    switch (answer) {
      case Answer.Applied(Outcome.V2Done done) -> {
        V2Event event = done.event();
        boolean created =
            event.action() == V2Event.Action.CREATE
                || (event.action() == V2Event.Action.SET && event.previous() == null);
        boolean brief =
            change.brief()
                && switch (event.action()) {
                  case SET, CREATE, UPDATE, COMPARE_AND_SWAP -> true;
                  case GET, DELETE, COMPARE_AND_DELETE, EXPIRE -> false;
                };
        answer(
            created ? 201 : 200,
            brief ? V2EventJson.action(event) : V2EventJson.event(event),
            done.index());
      }
      case Answer.Applied(Outcome.V2ResponseOmitted _) -> internal(ApiError.RESPONSE_OMITTED);
      case Answer.Applied(Outcome.V2Rejected rejected) -> reject(V2Error.of(rejected));
      case Answer.Applied(Outcome.Failure failure) -> internal(ApiErrors.of(failure));
      case Answer.Rejected rejected -> internal(ApiErrors.of(rejected));
      case Answer.Applied _,
          Answer.ReadReady _,
          Answer.MembersChanged _,
          Answer.LeadershipMoved _ ->
          reject(V2Error.internal("received response with no Event/Watcher!"));
    }
  }

  // ---- Reads

  private final class Quorum extends PendingCall {
    private final KeysRequest.Get get;

    Quorum(KeysRequest.Get get) {
      this.get = get;
    }

    @Override
    protected CallScope countedFor() {
      return readScope;
    }

    @Override
    protected void answered(Answer answer) {
      if (answer instanceof Answer.Rejected rejected) {
        internal(ApiErrors.of(rejected));
      } else {
        get(get);
      }
    }
  }

  private void get(KeysRequest.Get get) {
    boolean offered =
        parts
            .backend()
            .slowReaders()
            .offer(
                readScope,
                0,
                () -> {
                  Outcome outcome = found(get);
                  String text =
                      outcome instanceof Outcome.V2Done done ? V2EventJson.event(done.event()) : "";
                  // A directory has its memory already. A single value is never too large.
                  if (memory.needed() > 0
                      || memory.isUnused()
                      || memory.tryAcquire(text.length())) {
                    inTurn(() -> read(get, outcome, text));
                  } else {
                    memory.await(
                        text.length(), () -> get(get), () -> internal(ApiError.TOO_MANY_REQUESTS));
                  }
                },
                error -> inTurn(() -> internal(error)));
    if (!offered) {
      internal(ApiError.TOO_MANY_REQUESTS);
    }
  }

  private Outcome found(KeysRequest.Get get) {
    try (ReadView view = parts.backend().retainView()) {
      return view.v2().get(get.path(), get.recursive(), parts.nanosNow().getAsLong(), budget);
    }
  }

  private void read(KeysRequest.Get get, Outcome outcome, String text) {
    switch (outcome) {
      case Outcome.V2Done done -> {
        parts.counts().done(V2Event.Action.GET);
        answer(200, text, done.index());
      }
      case Outcome.V2Rejected rejected -> {
        parts.counts().rejected(V2Event.Action.GET);
        reject(V2Error.of(rejected));
      }
      case Outcome.ResponseTooLarge _ -> {
        if (!budget.maybeRetry(() -> get(get), () -> internal(ApiError.TOO_MANY_REQUESTS))) {
          internal(ApiError.ANSWER_TOO_LARGE);
        }
      }
      case Outcome other -> reject(V2Error.internal(String.valueOf(other)));
    }
  }

  // ---- Watches

  /// Starts watching at an index. A streaming watch calls it again after each historical event.
  private void poll(long from) {
    if (closed) {
      return;
    }
    var wanted = new V2Watches.Watch(watch.path(), watch.recursive(), watch.stream(), from, inbox);
    watching = true;
    switch (parts.watches().begin(wanted)) {
      case V2Watches.Begun.Cleared(V2Error error) -> {
        watching = false;
        memory.release();
        if (begun) {
          finish();
        } else {
          reject(error);
        }
      }
      case V2Watches.Begun.Waiting(long index) -> beginReply(index);
      case V2Watches.Begun.Found(long index, V2Event event) -> {
        watching = false;
        // Unlike a live event, this one is not shared, so it is not kept while the watch waits.
        String text = V2EventJson.event(event);
        if (memory.isUnused() || memory.tryAcquire(text.length())) {
          long next = event.index() + 1;
          beginReply(index);
          ending = !watch.stream();
          write(text, ending ? this::writeNext : () -> inTurn(() -> poll(next)));
        } else {
          memory.await(text.length(), () -> poll(from), null);
        }
      }
    }
  }

  private void beginReply(long index) {
    if (!begun && !closed) {
      begun = true;
      reply.begin(HttpAnswer.of(200, HttpAnswer.JSON, ByteString.EMPTY).with(headers(index)));
    }
  }

  private void seen(V2Event event) {
    watching &= watch.stream();
    deliver(event);
  }

  private void lost() {
    stopWatching();
    breakOff();
  }

  private void deliver(V2Event event) {
    if (closed || ending) {
      return;
    }
    waiting.add(event);
    if (waiting.size() > MAX_WAITING
        || waiting.stream().mapToLong(V2Inbox::bytes).sum() > V2Inbox.MAX_BYTES
        || !watch.stream()) {
      stopWatching();
      finish();
    } else {
      writeNext();
    }
  }

  private void finish() {
    ending = true;
    writeNext();
  }

  /// Aborts the response, because events may have been missed. The client then retries, perhaps on
  /// another member. Clients do not expect a complete response without an event.
  private void breakOff() {
    if (begun && !ending && !closed) {
      closed = true;
      reply.breakOff();
    }
  }

  private void writeNext() {
    if (closed || writing || !begun) {
      return;
    }
    V2Event next = waiting.poll();
    if (next != null) {
      writing = true;
      if (memory.tryAcquire(V2Inbox.bytes(next))) {
        write(V2EventJson.event(next), this::writeNext);
      } else {
        memory.await(
            V2Inbox.bytes(next), () -> write(V2EventJson.event(next), this::writeNext), null);
      }
    } else if (ending) {
      closed = true;
      reply.end();
    }
  }

  private void write(String event, Runnable then) {
    memory.release();
    if (!closed) {
      reply.write(
          Unpooled.wrappedBuffer(event.getBytes(StandardCharsets.UTF_8)),
          () -> {
            writing = false;
            then.run();
          });
    }
  }

  private void stopWatching() {
    if (watching) {
      watching = false;
      parts.watches().end(watch.path(), inbox);
    }
  }

  @Override
  protected void left() {
    closed = true;
    stopWatching();
    memory.close();
  }

  @Override
  public void drain() {
    stopWatching();
    breakOff();
  }

  // ---- Responses

  /// Runs on the event loop, in its rounds of responses. One large value may go to thousands of
  /// clients, and Raft may share that loop.
  private void inTurn(Runnable response) {
    reply
        .loop()
        .execute(() -> LoopRounds.ofResponses(reply.loop()).take(reply.memory().flow(), response));
  }

  private void internal(ApiError error) {
    reply.memory().protections().maybeRecord(reply.memory(), "API v2", error.status());
    reject(V2Error.internal(error.text()));
  }

  private void reject(V2Error error) {
    respond(error.answer().with(List.of(cluster())));
  }

  private void answer(int status, String body, long index) {
    respond(HttpAnswer.of(status, HttpAnswer.JSON, body).with(headers(index)));
  }

  private void respond(HttpAnswer answer) {
    if (!closed) {
      closed = true;
      reply.answer(answer);
    }
    memory.close();
  }

  private Map.Entry<String, String> cluster() {
    return V2Api.clusterId(parts.raft());
  }

  private List<Map.Entry<String, String>> headers(long index) {
    var headers = new ArrayList<Map.Entry<String, String>>();
    headers.add(cluster());
    headers.add(Map.entry("x-etcd-index", Long.toString(index)));
    headers.add(Map.entry("x-raft-index", Long.toString(parts.raft().committedIndex())));
    headers.add(Map.entry("x-raft-term", Long.toString(parts.raft().term())));
    return headers;
  }
}
