package io.kvorum.node.client.cluster;

import io.grpc.Metadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// A member's report that it cannot work with a peer, from the trailers of its response to Status.
///
/// @param peerId in hexadecimal
/// @param peerVersion `unknown` if the peer has not told it
/// @param cause it names each of the two as `member ID`
public record ReportedIncompatibility(String peerId, String peerVersion, String cause) {
  private static final Metadata.Key<String> TRAILER =
      Metadata.Key.of("kvorum-incompatible-peer", Metadata.ASCII_STRING_MARSHALLER);

  public static List<ReportedIncompatibility> of(Metadata trailers) {
    var reports = new ArrayList<ReportedIncompatibility>();
    for (String text : Objects.requireNonNullElse(trailers.getAll(TRAILER), List.<String>of())) {
      if (text.matches("[0-9a-f]+ [!-~]+ [ -~]+")) {
        String[] words = text.split(" ", 3);
        reports.add(new ReportedIncompatibility(words[0], words[1], words[2]));
      }
    }
    return List.copyOf(reports);
  }
}
