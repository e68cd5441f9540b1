package io.kvorum.node.runtime.limits;

import java.util.function.LongSupplier;

/// Has garbage collected before the heap has grown far, and what an unusual hour took given back.
///
/// The collector that costs members least, the serial one, lets the heap grow to its largest size
/// first; it then stands still for long, and holds all of that memory until the process ends. The
/// launcher, which chooses the collector, says by how much the heap may grow.
///
/// Large answers are alive, however far the heap grows for them, and a collection would have to
/// move them: it waits until they have gone, unless there is far more garbage.
public final class HeapGrowth {

  /// In mebibytes; without it the heap is left to its collector.
  private static final String PROPERTY = "kvorum.heap-growth";

  /// So many times its usual bound the heap may grow while large answers are under way.
  private static final int MAX_STEPS = 8;

  /// Looks after which a heap that has stayed large is collected again: what was alive may be gone.
  /// The wait doubles each time.
  private static final int FIRST_WAIT = 60;

  private static final int LONGEST_WAIT = 16 * FIRST_WAIT;

  private final long step;
  private final LongSupplier size;
  private final LongSupplier answers;
  private final Runnable collection;

  /// A larger heap is collected, answers aside.
  private long bound;

  private final long firstBound;
  private int wait = FIRST_WAIT;
  private int looks;

  HeapGrowth(long step, LongSupplier size, LongSupplier answers, Runnable collection) {
    this.step = step;
    this.size = size;
    this.answers = answers;
    this.collection = collection;
    setBound();
    firstBound = bound;
  }

  /// Of this process.
  ///
  /// @param answers bytes of answers under way
  public static HeapGrowth ofProcess(LongSupplier answers) {
    return new HeapGrowth(
        Long.getLong(PROPERTY, Long.MAX_VALUE >> 26) << 20,
        Runtime.getRuntime()::totalMemory,
        answers,
        System::gc);
  }

  /// Looks at the size; to be called about once a second.
  public void look() {
    long underWay = answers.getAsLong();
    long rest = size.getAsLong() - underWay;
    boolean grown = rest > (underWay < step ? bound : MAX_STEPS * bound);
    if (grown || (rest > firstBound && underWay < step && ++looks >= wait)) {
      wait = grown ? FIRST_WAIT : Math.min(2 * wait, LONGEST_WAIT);
      looks = 0;
      collection.run();
      setBound();
    }
  }

  /// The more is alive, the longer a collection takes, and the more it shall be worth.
  private void setBound() {
    long alive = size.getAsLong() - answers.getAsLong();
    bound = alive + Math.max(step, alive / 2);
  }
}
