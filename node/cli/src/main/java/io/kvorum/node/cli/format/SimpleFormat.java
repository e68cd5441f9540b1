package io.kvorum.node.cli.format;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseOp;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.List;

/// The default format: keys and values on separate lines.
public record SimpleFormat(boolean hex, ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout result) throws ConsoleOutput.Closed {
    switch (result) {
      case Printout.KeyValues(PutResponse put, _) -> put(put);
      case Printout.KeyValues(RangeResponse range, boolean valuesOnly) -> get(range, valuesOnly);
      case Printout.KeyValues(DeleteRangeResponse delete, _) -> delete(delete);
      case Printout.KeyValues(TxnResponse txn, _) -> txn(txn);
      case Printout.KeyValues(WatchResponse watch, _) -> watch(watch);
      case Printout.KeyValues other -> throw new IllegalArgumentException("no keys in " + other);
      case Printout.LeaseTimeToLive lease -> timeToLive(lease.response(), lease.withKeys());
      case Printout.Text text -> {
        for (String line : text.lines()) {
          output.singleLine(ByteString.copyFromUtf8(line));
        }
      }
      case Printout.Tabular table -> {
        for (List<String> row : TableRows.of(table).rows()) {
          output.singleLine(ByteString.copyFromUtf8(String.join(", ", row)));
        }
      }
    }
  }

  private void put(PutResponse response) throws ConsoleOutput.Closed {
    output.line("OK");
    if (response.hasPrevKv()) {
      keyValue(response.getPrevKv(), false);
    }
  }

  private void get(RangeResponse response, boolean valuesOnly) throws ConsoleOutput.Closed {
    for (KeyValue kv : response.getKvsList()) {
      keyValue(kv, valuesOnly);
    }
  }

  private void delete(DeleteRangeResponse response) throws ConsoleOutput.Closed {
    output.line(Long.toString(response.getDeleted()));
    for (KeyValue kv : response.getPrevKvsList()) {
      keyValue(kv, false);
    }
  }

  private void txn(TxnResponse response) throws ConsoleOutput.Closed {
    output.line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
    for (ResponseOp op : response.getResponsesList()) {
      output.line("");
      switch (op.getResponseCase()) {
        case RESPONSE_PUT -> put(op.getResponsePut());
        case RESPONSE_RANGE -> get(op.getResponseRange(), false);
        case RESPONSE_DELETE_RANGE -> delete(op.getResponseDeleteRange());
        case RESPONSE_TXN, RESPONSE_NOT_SET -> output.line("unexpected response " + op);
      }
    }
  }

  private void watch(WatchResponse response) throws ConsoleOutput.Closed {
    for (Event event : response.getEventsList()) {
      output.line(event.getType().name());
      if (event.hasPrevKv()) {
        keyValue(event.getPrevKv(), false);
      }
      keyValue(event.getKv(), false);
    }
  }

  private void keyValue(KeyValue kv, boolean valueOnly) throws ConsoleOutput.Closed {
    if (!valueOnly) {
      output.singleLine(shown(kv.getKey()));
    }
    output.bytes(shown(kv.getValue()));
    output.text("\n");
  }

  private ByteString shown(ByteString bytes) {
    return hex ? ByteString.copyFromUtf8(GoText.hex(bytes)) : bytes;
  }

  private void timeToLive(LeaseTimeToLiveResponse lease, boolean keys) throws ConsoleOutput.Closed {
    if (lease.getGrantedTTL() == 0 && lease.getTTL() == -1) {
      output.line("lease %016x already expired".formatted(lease.getID()));
      return;
    }
    output.text(
        "lease %016x granted with TTL(%ds), remaining(%ds)"
            .formatted(lease.getID(), lease.getGrantedTTL(), lease.getTTL()));
    if (keys) {
      output.text(", attached keys([");
      for (int i = 0; i < lease.getKeysCount(); i++) {
        output.text(i == 0 ? "" : " ");
        output.bytes(lease.getKeys(i));
      }
      output.text("])");
    }
    output.line("");
  }
}
