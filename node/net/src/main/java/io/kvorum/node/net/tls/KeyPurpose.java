package io.kvorum.node.net.tls;

/// The purpose of a certificate, as an extended key usage.
enum KeyPurpose {
  CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2"),
  SERVER("serverAuth", "1.3.6.1.5.5.7.3.1");

  final String usage;
  final String objectId;

  KeyPurpose(String usage, String objectId) {
    this.usage = usage;
    this.objectId = objectId;
  }
}
