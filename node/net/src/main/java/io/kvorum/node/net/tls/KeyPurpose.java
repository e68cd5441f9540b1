package io.kvorum.node.net.tls;

/// What a certificate is shown for, as its extended key usages call it.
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
