package io.kvorum.bench.load;

/// The keys of a load: numbers in a key space, zero-padded to a fixed size.
///
/// @param size the key size in bytes
/// @param space the number of keys
/// @param sequential whether keys are chosen in order instead of at random
public record LoadKeys(int size, long space, boolean sequential) {

  private static final int MAX_SIZE = 1024;
  private static final int DECIMAL = 10;

  public LoadKeys {
    if (size < 1 || size > MAX_SIZE) {
      throw new IllegalArgumentException(
          "--key-size is %d; it must be between 1 and %d".formatted(size, MAX_SIZE));
    }
    if (space < 1) {
      throw new IllegalArgumentException(
          "--key-space-size is %d; it must be 1 or more".formatted(space));
    }
    if (size < Long.toString(space - 1).length()) {
      throw new IllegalArgumentException(
          "--key-size %d is too small for --key-space-size %d: %d bytes are needed"
              .formatted(size, space, Long.toString(space - 1).length()));
    }
  }

  /// Writes the key with this number over `size` bytes.
  public void write(long number, byte[] into, int offset) {
    long rest = number;
    for (int i = offset + size - 1; i >= offset; i--) {
      into[i] = (byte) ('0' + rest % DECIMAL);
      rest /= DECIMAL;
    }
  }
}
