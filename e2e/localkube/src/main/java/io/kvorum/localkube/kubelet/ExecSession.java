package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One `kubectl exec`. The client opens a stream for each of `stdin`, `stdout` and `stderr` that it
/// has asked for, and one named `error`, on which it gets the exit code.
final class ExecSession {

  private static final Logger LOG = LoggerFactory.getLogger(ExecSession.class);

  private static final String PROTOCOL = "v4.channel.k8s.io";

  private final Process process;
  private final long expectedStreams;
  private final Map<String, SpdyConnection.Stream> streams = new HashMap<>();

  private ExecSession(Process process, long expectedStreams) {
    this.process = process;
    this.expectedStreams = expectedStreams;
  }

  /// Runs the request's command. It is killed if the client goes away first.
  static void serve(Exchange exchange, ContainerExec container) throws IOException {
    if (exchange.has("tty")) {
      exchange.reject("the local Kubernetes has no terminals; run the command without -t");
      return;
    }
    long asked = Stream.of("input", "output", "error").filter(exchange::has).count();
    Process process = container.start(exchange.values("command"));
    try {
      exchange.upgrade(PROTOCOL).serve(new ExecSession(process, asked + 1)::accept);
    } finally {
      process.destroyForcibly();
    }
  }

  /// The client reads no output before all its streams are open.
  private void accept(SpdyConnection.Stream stream) throws IOException {
    streams.put(stream.type(), stream);
    if (streams.size() != expectedStreams) {
      return;
    }
    OutputStream input = process.getOutputStream();
    SpdyConnection.Stream stdin = streams.get("stdin");
    if (stdin == null) {
      input.close();
    } else {
      stdin.receiveInto(new SpdyConnection.Receiver(input, input, input));
    }
    // A read from a pipe would block the carrier of a virtual thread.
    Thread.ofPlatform().daemon().start(this::relay);
  }

  private void relay() {
    Thread errors =
        Thread.ofPlatform().daemon().start(() -> copy(process.getErrorStream(), "stderr"));
    copy(process.getInputStream(), "stdout");
    try (OutputStream result = streamOrNothing("error")) {
      errors.join();
      result.write(status(process.waitFor()).toString().getBytes(StandardCharsets.UTF_8));
    } catch (IOException | InterruptedException e) {
      LOG.debug("cannot report the exit of process {}", process.pid(), e);
    }
  }

  private void copy(InputStream from, String type) {
    try (OutputStream to = streamOrNothing(type)) {
      from.transferTo(to);
    } catch (IOException e) {
      LOG.debug("cannot relay the {} of process {}", type, process.pid(), e);
    }
  }

  private OutputStream streamOrNothing(String type) {
    OutputStream stream = streams.get(type);
    return stream == null ? OutputStream.nullOutputStream() : stream;
  }

  private static ObjectNode status(int exitCode) {
    if (exitCode == 0) {
      return Json.object().put("status", "Success");
    }
    ObjectNode status = Json.object().put("status", "Failure").put("reason", "NonZeroExitCode");
    ObjectNode cause = status.putObject("details").putArray("causes").addObject();
    cause.put("reason", "ExitCode").put("message", Integer.toString(exitCode));
    return status;
  }
}
