package io.kvorum.testkit.hostile;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/// The bytes that a real client sent on one connection, as input for mutation.
final class Recording {

  private static final int HEAD_BYTES = 9;

  /// The maximum number of times that a frame is duplicated.
  private static final int MAX_REPEATS = 2_000;

  private final byte[] bytes;

  Recording(byte[] bytes) {
    this.bytes = bytes;
  }

  /// A mutated copy. HTTP/2 is mutated frame by frame, and anything else byte by byte.
  byte[] altered(RandomGenerator random) {
    int preface = Http2Bytes.PREFACE.length;
    if (!Arrays.equals(bytes, 0, Math.min(bytes.length, preface), Http2Bytes.PREFACE, 0, preface)) {
      return Attack.damaged(bytes, random);
    }
    List<byte[]> frames = frames(preface);
    for (int i = random.nextInt(4); i >= 0 && !frames.isEmpty(); i--) {
      alter(frames, random);
    }
    var altered = new ByteArrayOutputStream();
    altered.writeBytes(Http2Bytes.PREFACE);
    frames.forEach(altered::writeBytes);
    return altered.toByteArray();
  }

  private List<byte[]> frames(int from) {
    var frames = new ArrayList<byte[]>();
    int at = from;
    while (at + HEAD_BYTES <= bytes.length) {
      int length = (bytes[at] & 0xFF) << 16 | (bytes[at + 1] & 0xFF) << 8 | (bytes[at + 2] & 0xFF);
      int end = Math.min(bytes.length, at + HEAD_BYTES + length);
      frames.add(Arrays.copyOfRange(bytes, at, end));
      at = end;
    }
    return frames;
  }

  private static void alter(List<byte[]> frames, RandomGenerator random) {
    int at = random.nextInt(frames.size());
    byte[] frame = frames.get(at);
    if (frame.length < HEAD_BYTES) {
      // The frame is already truncated, which is enough.
      return;
    }
    switch (random.nextInt(6)) {
      case 0 -> frames.remove(at);
      case 1 -> frames.addAll(at, Collections.nCopies(random.nextInt(MAX_REPEATS), frame));
      case 2 -> Collections.swap(frames, at, random.nextInt(frames.size()));
      case 3 -> frames.set(at, Attack.damaged(frame, random));
      // Corrupt the frame's type, flags or stream ID.
      case 4 -> frames.set(at, changed(frame, 3 + random.nextInt(HEAD_BYTES - 3), random));
      default -> frames.set(at, changed(frame, random.nextInt(frame.length), random));
    }
  }

  private static byte[] changed(byte[] frame, int at, RandomGenerator random) {
    byte[] changed = frame.clone();
    changed[at] = (byte) random.nextInt(256);
    return changed;
  }
}
