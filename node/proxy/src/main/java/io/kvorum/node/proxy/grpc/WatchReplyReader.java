package io.kvorum.node.proxy.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.Protections;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Parses a member's watch responses from the network's buffers. One that does not fit into the
/// heap becomes the cancellation of its watch, so that the other watches of the stream go on.
record WatchReplyReader(Namespace namespace, ProxyHeap heap, Protections protections)
    implements MethodDescriptor.Marshaller<WatchReply> {

  /// A response of tiny events takes this many times its size.
  private static final int MAX_GROWTH = 16;

  @Override
  public InputStream stream(WatchReply reply) {
    return new ByteArrayInputStream(reply.bytes());
  }

  @Override
  public WatchReply parse(InputStream stream) {
    long room = heap.forMessages() / 5 * 3;
    try {
      if (namespace.isEmpty()
          && stream instanceof KnownLength
          && stream.available() < room / MAX_GROWTH) {
        byte[] bytes = RawMessage.MARSHALLER.parse(stream).bytes();
        return WatchReply.of(WatchResponse.parseFrom(bytes), bytes);
      }
      return WatchReply.of(parseWithin(CodedInputStream.newInstance(stream), room));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read a member's watch response", e);
    }
  }

  private WatchResponse parseWithin(CodedInputStream in, long room) throws IOException {
    var response = WatchResponse.newBuilder();
    var head = UnknownFieldSet.newBuilder();
    boolean fits = true;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) != WatchResponse.EVENTS_FIELD_NUMBER) {
        head.mergeFieldFrom(tag, in);
      } else if (fits) {
        Event event = in.readMessage(Event.parser(), ExtensionRegistryLite.getEmptyRegistry());
        response.addEvents(namespace.stripped(event));
        fits = WatchReply.heapBytes(in.getTotalBytesRead(), response.getEventsCount()) <= room;
      } else {
        in.skipField(tag);
      }
    }
    response.mergeFrom(head.build().toByteString());
    if (!fits) {
      protections.record(Protection.RESPONSE_SIZE, null, "a revision is too large for its watch");
      long revision = response.getEvents(0).getKv().getModRevision();
      response
          .clearEvents()
          .clearFragment()
          .setCanceled(true)
          .setCompactRevision(revision + 1)
          .setCancelReason(
              "kvorum: revision "
                  + revision
                  + " has more events than this proxy has memory for;"
                  + " set the watch's fragment option, or read the keys again");
    }
    return response.build();
  }
}
