package io.kvorum.node.server.http.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.server.FuzzedStore;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.List;
import java.util.stream.Stream;

/// Bodies of the JSON gateway. A message that was read is the same after it is written and read.
final class JsonFuzzTest extends FuzzTarget {
  private static final Machine MACHINE = Machine.ofProcess();

  private static final int MAX_VALUE_BYTES = 4_096;

  @Override
  protected List<FuzzedParser> parsers() {
    return List.of(
        parser(TxnRequest.getDefaultInstance())
            .seeds(written(FuzzedStore.TXN))
            .seeds(
                "{\"success\":[{\"requestRange\":{\"key\":[1,2],\"limit\":10e-1,\"sortOrder\":1}}]}"),
        parser(WatchRequest.getDefaultInstance())
            .seeds(
                "{\"create_request\":{\"key\":\"_-8=\",\"filters\":[\"NOPUT\",1]}}\n{\"progress_request\":{}}"),
        parser(MemberUpdateRequest.getDefaultInstance())
            .seeds("{\"ID\":\"1.5e3\",\"peerURLs\":[\"a\\n\\ud83d\\ude00\"],\"other\":[null,{}]}")
            .findings("{\"ID\":1e-3000000}"));
  }

  private static FuzzedParser parser(Message type) {
    return FuzzedParser.ofBytes(
        body -> read(body, type), MalformedBodyException.class, JsonFrames.TooLongException.class);
  }

  private static void read(byte[] body, Message type) throws Exception {
    var frames = new JsonFrames(MAX_VALUE_BYTES);
    for (byte[] chunk : split(body)) {
      frames.add(chunk);
      for (byte[] value = frames.poll(); value != null; value = frames.poll()) {
        Message message = MessageReader.read(value, type, MACHINE);
        assertThat(MessageReader.read(written(message), type, MACHINE)).isEqualTo(message);
      }
    }
    if (frames.length() > 0) {
      MessageReader.read(frames.rest(), type, MACHINE);
    }
  }

  private static byte[] written(Message message) {
    ByteBuf json =
        MessageWriter.write(Stream.of(message), false, new UnpooledByteBufAllocator(false));
    byte[] bytes = ByteBufUtil.getBytes(json);
    json.release();
    return bytes;
  }
}
