package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Every value below that begins with `hush` is a secret.
final class RedactionTest {

  @Test
  void secretsGo_andTheRestStays() throws IOException {
    JsonNode tree =
        new YAMLMapper()
            .readTree(
                """
                metadata:
                  annotations:
                    kubectl.kubernetes.io/last-applied-configuration: '{"value":"hush-applied"}'
                    example.org/api-token: hush-annotation
                    example.org/team: platform
                spec: {data: {lastSeen: {podSettings: '{"value":"hush-accepted"}'}}}
                env:
                  - {name: S3_SECRET_ACCESS_KEY, value: hush-variable}
                  - {name: db_password, value: hush}
                  - {name: DATABASE, value: "postgres://app:hush-url@db/x"}
                  - {name: ETCDCTL_USER, value: "root:hush-user"}
                  - {name: OPTS, value: "A=-Ddb.password=hush-inner --url=https://h/?token=hush-query"}
                  - {name: SCRIPT, value: "etcdctl --password hush-word --user root:hush-login -u a:hush-u get x"}
                  - {name: ETCD_LOG_LEVEL, value: debug}
                  - {name: TOKEN, valueFrom: {secretKeyRef: {name: mine, key: token}}}
                args: ["--user=root:hush-1", --user, "root:hush-2", --password=hush-flag, --token, hush-next, --key-file=/tls.key, --client-cert-auth=true]
                command: [sh, -c, "API_KEY='hush in quotes' agent"]
                """);
    var redaction = new Redaction();

    redaction.hide(tree);

    assertThat(tree.toString())
        .doesNotContain("hush", "in quotes")
        .contains("platform", "debug", "@db/x", "mine", "/tls.key", "--client-cert-auth=true");
    assertThat(redaction.scrub("{\"value\":\"hush-variable\"} token=hush-new"))
        .isEqualTo("{\"value\":\"REDACTED\"} token=REDACTED");
  }
}
