package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.kvorum.operator.Demo;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A rollback runs `ctl` in the members' image, which may be that of the last release.
@Tag("kubernetes")
final class LastReleaseCommandsIT {

  @Test
  void ctlOfTheLastRelease_knowsEveryCommandOfARollback() {
    Pod leader = Demo.pod(Demo.settings(""));
    VolumeMount mount = new VolumeMountBuilder().withName("data").withMountPath("/data").build();
    var etcd = new RollbackPods.Member(leader, new Container(), mount, Path.of("/data"), "");
    var pods = new RollbackPods("demo", leader, "data", List.of(etcd), "etcdutl");
    String image = leader.getSpec().getContainers().getFirst().getImage();

    List<List<String>> commands =
        Stream.concat(pods.rehearsal("token").stream(), pods.restore("directory").stream())
            .map(Pod::getSpec)
            .flatMap(pod ->
                Stream.concat(pod.getInitContainers().stream(), pod.getContainers().stream()))
            .filter(container -> image.equals(container.getImage()))
            .map(
                each -> Stream.concat(each.getCommand().stream(), each.getArgs().stream()).toList())
            .distinct()
            .toList();

    assertThat(commands).isNotEmpty();
    for (List<String> command : commands) {
      // It parses the flags before it prints the help, which begins with the command's name.
      Program.Result help =
          Releases.last()
              .kvorum(command.toArray(String[]::new))
              .with("--help")
              .run(Duration.ofMinutes(2));
      assertThat(help.exitCode()).as("%s: %s", command, help.errors()).isZero();
      assertThat(help.output()).startsWith(command.get(1) + " " + command.get(2) + ": ");
    }
  }
}
