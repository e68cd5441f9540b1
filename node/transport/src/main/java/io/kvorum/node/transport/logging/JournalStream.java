package io.kvorum.node.transport.logging;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;

/// Sends each write as one journal message. If that fails, for example while the journal restarts,
/// it writes to standard error.
final class JournalStream extends OutputStream {

  private final String socket;

  JournalStream(String socket) {
    this.socket = socket;
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    byte[] message = Arrays.copyOfRange(bytes, from, from + length);
    try {
      UnixDatagram.send(socket, message);
    } catch (IOException e) {
      new FileOutputStream(FileDescriptor.err).write(message);
    }
  }
}
