package io.kvorum.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.node.client.identity.Addressee;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Where a channel connects.
@Timeout(120)
final class ChannelFactoryTest {

  private static final ChannelFactory CHANNELS =
      new ChannelFactory("test-io", ChannelFactory.Timeouts.DEFAULT);

  @Test
  void unixSocket_isDialledAlsoWithAnAddressee(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("s");
    ClientEndpoint endpoint = ClientEndpoint.parse("unix://" + file).orElseThrow();
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(file));
      ManagedChannel channel = CHANNELS.connect(endpoint, null, "", Addressee.cluster(1));
      var _ = channel.getState(true);
      try (SocketChannel accepted = server.accept()) {
        assertThat(accepted.isConnected()).isTrue();
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
