package io.kvorum.localkube.apiserver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.ObjectWatch;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.api.Selector;
import io.kvorum.localkube.http.HttpRequest;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Serves one watch. Sends a JSON document for each event until the client disconnects or the watch
/// times out.
final class WatchHandler {

  /// Kubernetes ends a watch after 30 to 60 minutes, so clients already know how to resume.
  private static final int MIN_SECONDS = 1800;

  private static final long BOOKMARK_MILLIS = 60_000;

  /// How often an idle watch checks that its client is still connected.
  private static final long POLL_MILLIS = 30_000;

  private final ResourceRequest call;
  private final ResponseFormat media;
  private final AtomicBoolean gone = new AtomicBoolean();
  private @Nullable Thread writer;
  private boolean columnsSent;

  private WatchHandler(ResourceRequest call) {
    this.call = call;
    this.media = ResponseFormat.of(call.request());
  }

  static void serve(ResourceRequest call, ResourceApi api)
      throws IOException, InterruptedException {
    new WatchHandler(call).run(api);
  }

  private void run(ResourceApi api) throws IOException, InterruptedException {
    HttpRequest request = call.request();
    Selector selector = call.selector();
    long after = version(request.parameter("resourceVersion"));
    boolean initial = request.flag("sendInitialEvents");
    boolean fresh = initial || request.parameter("resourceVersion").isEmpty() || after == 0;
    writer = Thread.currentThread();
    try (ObjectWatch watch = api.watch(call.type(), call.namespace(), selector, fresh ? 0 : after);
        OutputStream out = open()) {
      pump(watch, out, initial);
    } catch (IOException | InterruptedException e) {
      if (!gone.get()) {
        throw e;
      }
    }
  }

  private static long version(String text) {
    if (text.isEmpty()) {
      return 0;
    }
    if (!text.matches("\\d{1,18}")) {
      throw ApiException.badRequest("resourceVersion: Invalid value: \"" + text + "\"");
    }
    return Long.parseLong(text);
  }

  private void hangup() {
    gone.set(true);
    Thread thread = writer;
    if (thread != null) {
      thread.interrupt();
    }
  }

  private OutputStream open() throws IOException {
    return isWebSocket()
        ? call.exchange().upgrade(call.request(), this::hangup)
        : call.exchange().stream(200, ResponseFormat.JSON, this::hangup);
  }

  private boolean isWebSocket() {
    return call.request().header("upgrade").equalsIgnoreCase("websocket");
  }

  private void pump(ObjectWatch watch, OutputStream out, boolean initial)
      throws IOException, InterruptedException {
    boolean bookmarks = call.request().flag("allowWatchBookmarks");
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds());
    long told = watch.seen();
    long bookmarkAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(BOOKMARK_MILLIS);
    boolean announce = initial;
    while (!gone.get() && System.nanoTime() < end) {
      if (watch.overrun()) {
        send(out, "ERROR", ApiException.expired("the watch is too far behind").status());
        return;
      }
      ObjectWatch.Event next = watch.poll(announce ? 0 : pause(end));
      if (next != null) {
        send(out, next.type(), shown(next.object()));
        told = next.version();
      } else if (announce) {
        send(out, "BOOKMARK", bookmark(watch.seen(), true));
        announce = false;
      } else if (bookmarks && System.nanoTime() >= bookmarkAt) {
        if (watch.seen() > told || !initial) {
          send(out, "BOOKMARK", bookmark(watch.seen(), false));
          told = watch.seen();
        }
        bookmarkAt = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(BOOKMARK_MILLIS);
      }
    }
  }

  private static long pause(long end) {
    long left = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
    return Math.clamp(left, 1, POLL_MILLIS);
  }

  private long seconds() {
    int otherwise = MIN_SECONDS + ThreadLocalRandom.current().nextInt(MIN_SECONDS);
    return call.request().number("timeoutSeconds", otherwise);
  }

  private ObjectNode shown(ObjectNode object) {
    ObjectNode shown = media.show(object, call.type(), call.request(), !columnsSent);
    columnsSent = true;
    return shown;
  }

  private ObjectNode bookmark(long version, boolean initialEnd) {
    ObjectNode object = Json.object();
    object.put("kind", call.type().kind());
    object.put("apiVersion", call.type().apiVersion());
    ObjectNode metadata = object.putObject("metadata");
    metadata.put("resourceVersion", Long.toString(version));
    metadata.putNull("creationTimestamp");
    if (initialEnd) {
      metadata.putObject("annotations").put("k8s.io/initial-events-end", "true");
    }
    return media == ResponseFormat.WHOLE
        ? object
        : media.show(object, call.type(), call.request(), false);
  }

  private void send(OutputStream out, String type, ObjectNode object) throws IOException {
    ObjectNode event = Json.object().put("type", type).set("object", object);
    out.write((event + (isWebSocket() ? "" : "\n")).getBytes(StandardCharsets.UTF_8));
    out.flush();
  }
}
