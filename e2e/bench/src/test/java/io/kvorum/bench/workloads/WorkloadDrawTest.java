package io.kvorum.bench.workloads;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WorkloadDrawTest {

  private static final List<Workload> DRAWN =
      IntStream.rangeClosed(1, 300).mapToObj(number -> WorkloadDraw.draw(1, number)).toList();

  @Test
  void theFirstDrawsAndTheReachOfAll() {
    var text = new StringBuilder();
    DRAWN.stream().limit(20).forEach(each -> text.append(each + "\n"));
    text.append("\nleast, median, p90 and most of 300 draws, where it is set\n");
    for (Dimension dimension : EnumSet.range(Dimension.KEYS, Dimension.DELAY)) {
      int[] sizes =
          DRAWN.stream()
              .filter(each -> each.has(dimension))
              .mapToInt(each -> each.get(dimension))
              .sorted()
              .toArray();
      int count = sizes.length;
      text.append(
          "%-12s%8d%8d%8d%8d%n"
              .formatted(
                  Workload.word(dimension),
                  sizes[0],
                  sizes[count / 2],
                  sizes[count * 9 / 10],
                  sizes[count - 1]));
    }
    text.append(
        "with raised limits: %d%n"
            .formatted(DRAWN.stream().filter(Workload::needsRaisedLimits).count()));
    text.append(
        "estimated seconds: %.0f%n".formatted(DRAWN.stream().mapToDouble(Estimate::seconds).sum()));
    Golden.file(Path.of("src/test/resources/golden/draws.txt"), text.toString());
  }

  @Test
  void everyStepIsDrawn() {
    assertThat(DRAWN.stream().flatMap(each -> each.steps().stream()))
        .containsAll(EnumSet.complementOf(EnumSet.of(Step.CLEAN)));
  }

  @Test
  void aDescriptionIsTheWorkload() {
    Stream.concat(DRAWN.stream(), Workload.NAMED.keySet().stream().map(Workload::parse))
        .forEach(each -> {
          Workload read = Workload.parse(each.toString());
          assertThat(read.steps()).isEqualTo(each.steps());
          assertThat(Dimension.values()).allMatch(size -> read.get(size) == each.get(size));
        });
  }
}
