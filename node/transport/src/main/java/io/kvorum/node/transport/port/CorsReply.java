package io.kvorum.node.transport.port;

import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.Map;

/// Adds the CORS headers to a reply.
record CorsReply(HttpReply reply, List<Map.Entry<String, String>> headers) implements HttpReply {

  @Override
  public EventExecutor loop() {
    return reply.loop();
  }

  @Override
  public ConnectionMemory memory() {
    return reply.memory();
  }

  @Override
  public void readMore() {
    reply.readMore();
  }

  @Override
  public void bodyWithin(long millis) {
    reply.bodyWithin(millis);
  }

  @Override
  public void answer(HttpAnswer answer) {
    reply.answer(answer.with(headers));
  }

  @Override
  public void begin(HttpAnswer head) {
    reply.begin(head.with(headers));
  }

  @Override
  public void write(ByteBuf chunk, Runnable written) {
    reply.write(chunk, written);
  }

  @Override
  public void writePart(ByteBuf part, boolean isLast, Runnable written) {
    reply.writePart(part, isLast, written);
  }

  @Override
  public void end() {
    reply.end();
  }

  @Override
  public void breakOff() {
    reply.breakOff();
  }
}
