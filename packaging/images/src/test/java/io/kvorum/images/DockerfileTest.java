package io.kvorum.images;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.ProjectRoot;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The Dockerfile starts the programs as the archives do.
final class DockerfileTest {

  @ParameterizedTest
  @EnumSource(Image.class)
  void stage_hasTheSettingsOfTheArchive(Image image) {
    String stage =
        """
        FROM scratch AS %s
        ARG TARGETARCH
        COPY %s-${TARGETARCH}/ /
        ENV %s
        USER %s%s
        WORKDIR /%s
        ENTRYPOINT ["%s"]
        """
            .formatted(
                image,
                image,
                Image.environment().entrySet().stream()
                    .map(variable -> variable.getKey() + "=" + variable.getValue())
                    .collect(joining(" ")),
                image.user(),
                image.ports().isEmpty()
                    ? ""
                    : image.ports().stream()
                        .map(String::valueOf)
                        .collect(joining(" ", "\nEXPOSE ", "")),
                image.workingDirectory(),
                String.join("\", \"", image.entryPoint()));
    assertThat(ProjectRoot.find().resolve("packaging/images/Dockerfile")).content().contains(stage);
  }
}
