package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.noEffect;
import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.AUTH;
import static io.kvorum.node.config.FlagGroup.SECURITY;
import static io.kvorum.node.config.ValueType.LIST;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.TEXT;
import static io.kvorum.node.config.ValueType.choice;
import static io.kvorum.node.config.ValueType.orDefault;
import static io.kvorum.node.config.ValueType.whole;

import java.util.List;

/// The flags for TLS and access control.
final class SecurityFlags {

  static final Flag<String> CERT_FILE =
      works(
          "cert-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with the server certificate presented to clients.");
  static final Flag<String> KEY_FILE =
      works("key-file", SECURITY, TEXT, "", "PEM file with that certificate's private key.");
  static final Flag<Boolean> CLIENT_CERT_AUTH =
      works("client-cert-auth", SECURITY, SWITCH, "false", "Require client certificates.");
  static final Flag<Boolean> CLIENT_CERT_OPTIONAL =
      works(
          "client-cert-optional",
          SECURITY,
          SWITCH,
          "false",
          "Also admit clients that present no certificate. They can log in with a password.");
  static final Flag<Boolean> AWAIT_AUTH =
      works(
          "await-auth",
          SECURITY,
          SWITCH,
          "false",
          "Reject clients until authentication has been enabled or disabled once, through the admin port.");
  static final Flag<String> AWAIT_ACCOUNTS =
      works(
          "await-accounts",
          SECURITY,
          TEXT,
          "",
          "Reject clients until the owner of the role kvorum:agreed contains this text. The operator sets it through the admin port, once the users are as declared.");
  static final Flag<String> BACKUP_PASSWORD_FILE =
      works(
          "backup-password-file",
          SECURITY,
          TEXT,
          "",
          "File with a password that allows backups on the admin port. It may change while the member runs.");
  static final Flag<String> IMPORT_PASSWORD_FILE =
      works(
          "import-password-file",
          SECURITY,
          TEXT,
          "",
          "File with a password that lets the agents of an import fill a standby on the admin port. It may change while the member runs.");
  static final Flag<String> TRUSTED_CA_FILE =
      works(
          "trusted-ca-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with the CA certificates that verify clients. If set, clients"
              + " must present a certificate.");
  static final Flag<List<String>> CLIENT_CERT_ALLOWED_HOSTNAME =
      works(
          "client-cert-allowed-hostname",
          SECURITY,
          LIST,
          "",
          "Allowed host names. A client's certificate must contain one of them.");
  static final Flag<String> CLIENT_CRL_FILE =
      works(
          "client-crl-file",
          SECURITY,
          TEXT,
          "",
          "Certificate revocation list for clients. Changes need no restart.");
  static final Flag<String> PEER_CERT_FILE =
      works(
          "peer-cert-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with the certificate presented to peers.");
  static final Flag<String> PEER_KEY_FILE =
      works("peer-key-file", SECURITY, TEXT, "", "PEM file with that certificate's private key.");
  static final Flag<String> PEER_CLIENT_CERT_FILE =
      works(
          "peer-client-cert-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with the client certificate for connections to peers. Defaults to"
              + " --peer-cert-file.");
  static final Flag<String> PEER_CLIENT_KEY_FILE =
      works(
          "peer-client-key-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with that certificate's private key.");
  static final Flag<Boolean> PEER_CLIENT_CERT_AUTH =
      works(
          "peer-client-cert-auth",
          SECURITY,
          SWITCH,
          "false",
          "Require client certificates from peers.");
  static final Flag<String> PEER_TRUSTED_CA_FILE =
      works(
          "peer-trusted-ca-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with the CA certificates that verify peers. If set, peers must"
              + " present a certificate.");
  static final Flag<String> PEER_CRL_FILE =
      works(
          "peer-crl-file",
          SECURITY,
          TEXT,
          "",
          "Certificate revocation list for peers. Changes need no restart.");
  static final Flag<List<String>> PEER_CERT_ALLOWED_CN =
      works(
          "peer-cert-allowed-cn",
          SECURITY,
          LIST,
          "",
          "Allowed common names. A peer's certificate must have one of them.");
  static final Flag<List<String>> PEER_CERT_ALLOWED_HOSTNAME =
      works(
          "peer-cert-allowed-hostname",
          SECURITY,
          LIST,
          "",
          "Allowed host names. A peer's certificate must contain one of them.");
  static final Flag<Boolean> AUTO_TLS =
      works(
          "auto-tls",
          SECURITY,
          SWITCH,
          "false",
          "Serve clients with a generated self-signed certificate if no certificate file is set.");
  static final Flag<Boolean> PEER_AUTO_TLS =
      works(
          "peer-auto-tls",
          SECURITY,
          SWITCH,
          "false",
          "Encrypt peer traffic with generated self-signed certificates. Peers are"
              + " not verified.");
  static final Flag<Long> SELF_SIGNED_CERT_VALIDITY =
      works(
          "self-signed-cert-validity",
          SECURITY,
          whole(1, 1_000),
          "1",
          "Validity of the certificates that --auto-tls and --peer-auto-tls generate, in years.");
  static final Flag<List<String>> CIPHER_SUITES =
      works(
          "cipher-suites",
          SECURITY,
          LIST,
          "",
          "TLS 1.2 cipher suites, in order of preference. Defaults to the JVM's.");
  static final Flag<String> TLS_MIN_VERSION =
      works(
          "tls-min-version",
          SECURITY,
          choice("", "TLS1.2", "TLS1.3"),
          "TLS1.2",
          "Minimum TLS version: TLS1.2 or TLS1.3.");
  static final Flag<String> TLS_MAX_VERSION =
      works(
          "tls-max-version",
          SECURITY,
          choice("", "TLS1.2", "TLS1.3"),
          "",
          "Maximum TLS version: TLS1.2 or TLS1.3. Defaults to the newest.");
  static final Flag<List<String>> CORS =
      works(
          "cors",
          SECURITY,
          LIST,
          "",
          "Origins whose web pages may send requests (CORS). Others get 403. * allows all.");
  static final Flag<List<String>> HOST_WHITELIST =
      works(
          "host-whitelist",
          SECURITY,
          LIST,
          "",
          "Allowed values of the Host header in plaintext HTTP requests. * allows all. If"
              + " empty, only names that suggest DNS rebinding are rejected.");

  static final Flag<String> AUTH_TOKEN =
      works(
          "auth-token",
          AUTH,
          TEXT,
          "simple",
          "Type of auth token: simple, or jwt,sign-method=METHOD,pub-key=FILE,priv-key=FILE,ttl=5m.");
  static final Flag<Long> BCRYPT_COST =
      works(
          "bcrypt-cost",
          AUTH,
          orDefault(whole(4, 31)),
          "10",
          "Cost of the bcrypt password hash. Each step doubles the work.");
  static final Flag<Long> AUTH_TOKEN_TTL =
      works(
          "auth-token-ttl",
          AUTH,
          whole(0, Integer.MAX_VALUE),
          "300",
          "Seconds after which an unused simple token expires. 0 means 300.");

  static final List<Flag<?>> ALL =
      List.of(
          CERT_FILE,
          KEY_FILE,
          noEffect(
              "client-cert-file", SECURITY, TEXT, "", "a member never dials its own client port"),
          noEffect(
              "client-key-file", SECURITY, TEXT, "", "a member never dials its own client port"),
          CLIENT_CERT_AUTH,
          CLIENT_CERT_OPTIONAL,
          AWAIT_AUTH,
          AWAIT_ACCOUNTS,
          BACKUP_PASSWORD_FILE,
          IMPORT_PASSWORD_FILE,
          CLIENT_CRL_FILE,
          CLIENT_CERT_ALLOWED_HOSTNAME,
          TRUSTED_CA_FILE,
          AUTO_TLS,
          PEER_CERT_FILE,
          PEER_KEY_FILE,
          PEER_CLIENT_CERT_FILE,
          PEER_CLIENT_KEY_FILE,
          PEER_CLIENT_CERT_AUTH,
          PEER_TRUSTED_CA_FILE,
          PEER_CERT_ALLOWED_CN,
          PEER_CERT_ALLOWED_HOSTNAME,
          PEER_AUTO_TLS,
          SELF_SIGNED_CERT_VALIDITY,
          PEER_CRL_FILE,
          noEffect(
              "peer-skip-client-san-verification",
              SECURITY,
              SWITCH,
              "false",
              "a peer's source address is never checked against its certificate"),
          CIPHER_SUITES,
          CORS,
          HOST_WHITELIST,
          TLS_MIN_VERSION,
          TLS_MAX_VERSION,
          AUTH_TOKEN,
          BCRYPT_COST,
          AUTH_TOKEN_TTL);

  private SecurityFlags() {}
}
