package io.kvorum.testkit.s3;

/// An error in the words of the S3 API.
public record S3Rejection(int status, String code, String message) {

  String xml() {
    return "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
        + "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, message);
  }
}
