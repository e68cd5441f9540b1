package io.kvorum.node.backup.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// How long a command waits for a store that fails.
final class S3AttemptsTest {
  private static final Duration LONG = Duration.ofHours(1);
  private static final int FAILURES = 30;

  @Test
  void longCommand_outlastsAStoreThatIsDownOrSilent() {
    assertThat(attemptsUntilSuccess(LONG, LONG, new ConnectException())).isEqualTo(FAILURES + 1);
    assertThat(attemptsUntilSuccess(LONG, LONG, new TimeoutException())).isEqualTo(FAILURES + 1);
  }

  @Test
  void wait_endsWithTheAgeOfTheCommand_andWithItsLimit() {
    assertThatThrownBy(() -> attemptsUntilSuccess(Duration.ZERO, LONG, new ConnectException()))
        .hasMessageContaining("in 20 attempts");
    assertThatThrownBy(() -> attemptsUntilSuccess(LONG, Duration.ZERO, new ConnectException()))
        .hasMessageContaining("in 20 attempts");
  }

  @Test
  void longCommand_doesNotWaitForWhatWillNotPass() {
    assertThatThrownBy(() -> attemptsUntilSuccess(LONG, LONG, answer("NoSuchUpload")))
        .hasMessageContaining("somebody aborted the upload");
    assertThatThrownBy(() -> attemptsUntilSuccess(LONG, LONG, answer("ExpiredToken")))
        .hasMessageContaining("renew the credentials");
  }

  private static Exception answer(String code) {
    return S3Exception.builder()
        .statusCode(400)
        .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).errorMessage("no").build())
        .build();
  }

  private static int attemptsUntilSuccess(Duration age, Duration outage, Exception failure) {
    var attempts = new AtomicInteger();
    var timing = new S3Attempts.Timing(Duration.ofNanos(100), LONG, LONG, outage);
    return new S3Attempts("write a part", timing, age)
        .transfer(() -> {
          if (attempts.incrementAndGet() <= FAILURES) {
            throw failure;
          }
          return attempts.get();
        });
  }
}
