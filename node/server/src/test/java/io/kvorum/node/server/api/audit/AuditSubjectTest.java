package io.kvorum.node.server.api.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.server.ApiMethods;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class AuditSubjectTest {
  private static final Command.Put PUT = Command.Put.of(Bytes.utf8("p"), Bytes.utf8("secret"));
  private static final Command.DeleteRange DELETE =
      new Command.DeleteRange(Bytes.utf8("a"), Bytes.utf8("b"), false);

  @Test
  void nestedTransaction_showsTheBranchThatRan_orSaysThatItIsUnknown() {
    var inner = new Command.Txn(List.of(), List.of(PUT), List.of(DELETE));
    var txn = new Command.Txn(List.of(), List.of(inner), List.of());
    var ran = new Outcome.TxnDone(0, false, List.of(new Outcome.Deleted(7, 3, List.of())));

    assertThat(written(txn, new Outcome.TxnDone(7, true, List.of(ran))))
        .isEqualTo(
            ",'revision':7,'keys':[{'op':'delete','key':'a','range_end':'b','deleted':3}]"
                .replace('\'', '"'));
    assertThat(written(txn, new Outcome.ResponseOmitted(7, 6)))
        .contains("\"revision\":7,\"branch\":\"unknown\"", "\"put\"", "\"delete\"");
  }

  @Test
  void binaryKey_isEscaped() {
    var put = Command.Put.of(Bytes.wrap(new byte[] {'"', '\\', '\n', '%', -1, 'a'}), Bytes.EMPTY);

    assertThat(written(put, null)).contains("\"key\":\"%22%5c%0a%25%ffa\"");
  }

  /// Otherwise the end of that lease would seem not to concern the key.
  @Test
  void putThatKeepsItsLease_saysSo() {
    var put = new Command.Put(Bytes.utf8("p"), Bytes.EMPTY, 0, false, false, true);

    assertThat(written(put, null)).contains("\"key\":\"p\",\"ignore_lease\":true");
    assertThat(written(PUT, null)).doesNotContain("lease");
  }

  @Test
  void manyLongKeys_areCutAndCounted() {
    Bytes key = Bytes.wrap(new byte[100_000]);
    List<Operation> deletes = Collections.nCopies(1_000, new Command.DeleteRange(key, key, false));

    assertThat(written(new Command.Txn(List.of(), deletes, List.of()), null))
        .hasSizeLessThan(12 << 10)
        .endsWith("%00%...\"}],\"omitted\":997");
  }

  @Test
  void fullestRequests_showNoSecret_andStayShort() {
    for (MethodDescriptor<?, ?> method : ApiMethods.all()) {
      Message request = filled(ApiMethods.emptyRequest(method).toBuilder(), 4);
      String fields = "," + JsonObjects.writeFields(AuditSubject.of(request));
      assertThatCode(() -> JsonTrees.parse("{" + fields.substring(1) + "}"))
          .doesNotThrowAnyException();
      assertThat(fields)
          .as(method.getFullMethodName())
          .doesNotContain("secret")
          .hasSizeLessThan(12 << 10);
    }
  }

  /// The fields as they follow others in a line.
  private static String written(Command command, @Nullable Outcome outcome) {
    return "," + JsonObjects.writeFields(AuditSubject.of(command, outcome, _ -> {}));
  }

  private static Message filled(Message.Builder message, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      String text =
          field.getName().matches("(?i).*(value|password).*") ? "secret" : "\n".repeat(2_000);
      Object value =
          switch (field.getJavaType()) {
            case STRING -> text;
            case BYTE_STRING -> ByteString.copyFromUtf8(text);
            case MESSAGE ->
                depth == 0 ? null : filled(message.newBuilderForField(field), depth - 1);
            default -> null;
          };
      if (value != null) {
        message.setField(field, field.isRepeated() ? Collections.nCopies(9, value) : value);
      }
    }
    return message.build();
  }
}
