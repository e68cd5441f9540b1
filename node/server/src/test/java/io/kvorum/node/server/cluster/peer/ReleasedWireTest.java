package io.kvorum.node.server.cluster.peer;

import static io.kvorum.node.server.cluster.peer.PeerFixture.CLUSTER_ID;
import static io.kvorum.node.server.cluster.peer.PeerFixture.PEER;
import static io.kvorum.node.server.cluster.peer.PeerFixture.SELF;
import static io.kvorum.node.server.cluster.peer.PeerFixture.key;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.Envelope;
import io.kvorum.node.proto.peer.PeerProto;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer.Bootstrapping;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Rejection;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.server.cluster.raftsnapshot.SnapshotSender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// This version and the first release of its peer protocol can work in one cluster. The protocol's
/// file has what that release sends and requires, and says what may change.
final class ReleasedWireTest {
  private static final Path RELEASED =
      Path.of("src/test/resources/peer-protocol", PeerHeaders.PROTOCOL + ".txt");

  @Test
  void callOfTheRelease_isAdmitted() throws IOException {
    try (var member = new PeerFixture()) {
      assertThat(member.call(metadata("header"), Status.OK).status).isEqualTo(Status.OK);
    }
  }

  @Test
  void call_hasEveryHeaderOfTheRelease() throws IOException {
    var lineage = new Lineage(Lineage.NONE.origin(), List.of(), 5);
    var sender =
        new Sender(
            PeerHeaders.PROTOCOL, CLUSTER_ID, PEER, SELF, List.of("http://10.0.0.2:2380"), lineage);

    assertThat(lines(PeerHeaders.write(sender))).containsAll(released("header"));
  }

  @Test
  void bootstrappingMembers_recognizeEachOther() throws IOException {
    var member = new Bootstrapping(CLUSTER_ID, PEER.value());

    assertThat(PeerHeaders.readBootstrapping(metadata("bootstrapping"))).contains(member);
    assertThat(lines(PeerHeaders.bootstrapping(member))).containsAll(released("bootstrapping"));
  }

  @Test
  void rejections_areUnderstoodByBoth() throws IOException {
    assertThat(Stream.of(Rejection.values()).flatMap(each -> lines(PeerHeaders.rejection(each))))
        .containsAll(released("rejection"));
    for (String line : released("rejection")) {
      assertThat(PeerHeaders.readRejection(metadata(List.of(line)))).as(line).isNotNull();
    }
  }

  @Test
  void methods_areThoseOfTheRelease() throws IOException {
    assertThat(PeerProto.getDescriptor().getServices().getFirst().getMethods())
        .map(method ->
            "%s %s%s %s%s"
                .formatted(
                    method.getFullName(),
                    method.isClientStreaming() ? "stream " : "",
                    method.getInputType().getName(),
                    method.isServerStreaming() ? "stream " : "",
                    method.getOutputType().getName()))
        .containsExactlyInAnyOrderElementsOf(released("method"));
  }

  @Test
  void typesOfMessagesEntriesAndSnapshots_areThoseOfTheRelease() throws IOException {
    assertThat(Envelope.getDescriptor().getFields())
        .map(field -> field.getNumber() + " " + type(field))
        .containsExactlyInAnyOrderElementsOf(released("message-type"));
    assertThat(Stream.of(EntryType.values()).map(type -> type.code() + " " + type))
        .containsExactlyInAnyOrderElementsOf(released("entry-type"));
    assertThat(released("snapshot-format")).containsExactly("" + SnapshotSender.FORMAT);
  }

  /// A new field is allowed, because the release skips it.
  @Test
  void fieldsOfTheRelease_keepTheirNumbersAndTypes() throws IOException {
    assertThat(
            PeerProto.getDescriptor().getMessageTypes().stream().flatMap(ReleasedWireTest::fields))
        .containsAll(released("field"));
  }

  private static Stream<String> fields(Descriptor message) {
    return Stream.concat(
        message.getNestedTypes().stream().flatMap(ReleasedWireTest::fields),
        message.getFields().stream()
            .map(field ->
                "%s %d %s %s"
                    .formatted(
                        message.getName(), field.getNumber(), type(field), field.getName())));
  }

  private static String type(FieldDescriptor field) {
    return (field.isRepeated() ? "repeated " : "")
        + (field.getType() == FieldDescriptor.Type.MESSAGE
            ? field.getMessageType().getName()
            : field.getType().name().toLowerCase(Locale.ROOT));
  }

  /// The file's lines of one kind, without that first word.
  private static List<String> released(String kind) throws IOException {
    List<String> lines =
        Files.readAllLines(RELEASED).stream()
            .filter(line -> line.startsWith(kind + " "))
            .map(line -> line.substring(kind.length() + 1))
            .toList();
    assertThat(lines).as(kind).isNotEmpty();
    return lines;
  }

  static Metadata metadata(String kind) throws IOException {
    return metadata(released(kind));
  }

  private static Metadata metadata(List<String> lines) {
    var metadata = new Metadata();
    for (String line : lines) {
      String[] words = line.split(" ", 2);
      if (words[0].endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
        metadata.put(binaryKey(words[0]), HexFormat.of().parseHex(words[1]));
      } else {
        metadata.put(key(words[0]), words[1]);
      }
    }
    return metadata;
  }

  private static Stream<String> lines(Metadata metadata) {
    return metadata.keys().stream()
        .map(name ->
            name
                + " "
                + (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)
                    ? HexFormat.of().formatHex(metadata.get(binaryKey(name)))
                    : metadata.get(key(name))));
  }

  static Metadata.Key<byte[]> binaryKey(String name) {
    return Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER);
  }
}
