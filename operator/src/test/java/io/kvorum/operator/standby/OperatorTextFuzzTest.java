package io.kvorum.operator.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.kvorum.operator.jobs.JobFields;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;

/// Texts that the operator gets from its users: etcd's arguments, a schedule, a Job's message.
final class OperatorTextFuzzTest extends FuzzTarget {

  @Override
  protected List<FuzzedParser> parsers() throws Exception {
    return List.of(
        FuzzedParser.ofText(line -> read(List.of(line.split(" ", -1))))
            .seeds("/usr/bin/etcd --name a --data-dir=/d"),
        schedules().seeds("*/15 2 * * MON-FRI", "0,30 0-23/2 29 feb *").findings("0 0-23/ * * *"),
        FuzzedParser.ofText(JobFields.BACKUP::translate)
            .seeds("full: give a --work-dir (--adopt); set --supersede=a --supersede-by=b"));
  }

  private static void read(List<String> words) {
    Pod pod =
        new PodBuilder()
            .withNewSpec()
            .addNewContainer()
            .withArgs(words)
            .endContainer()
            .endSpec()
            .build();
    var _ =
        new SourceObjects("default", null, List.of(), List.of(), List.of(), Map.of())
            .settings(pod)
            .uncheckedParts();
  }

  private static FuzzedParser schedules() throws ReflectiveOperationException {
    var next = method("operator.backup.CronSchedule", "next", Instant.class);
    Constructor<?> parse =
        next.getDeclaringClass().getDeclaredConstructor(String.class, ZoneId.class, long.class);
    parse.setAccessible(true);
    next.setAccessible(true);
    Instant beforeSummerTime = Instant.parse("2026-03-29T00:30:00Z");
    return FuzzedParser.ofText(
        text -> {
          Object schedule;
          try {
            schedule = parse.newInstance(text, ZoneId.of("Europe/Berlin"), 7L);
          } catch (InvocationTargetException e) {
            throw e.getTargetException();
          }
          assertThat((Instant) next.invoke(schedule, beforeSummerTime)).isAfter(beforeSummerTime);
        },
        IllegalArgumentException.class,
        DateTimeException.class);
  }
}
