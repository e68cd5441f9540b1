package io.kvorum.node.server.http.v2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.FuzzedStore;
import io.kvorum.node.transport.http.CleanPath;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/// Requests of API v2, one on each line, from the URL to the response's JSON.
final class V2FuzzTest extends FuzzTarget {

  private static final JsonFactory JSON =
      new JsonFactoryBuilder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxNestingDepth(Integer.MAX_VALUE).build())
          .build();
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final HttpCall.Client CLIENT =
      new HttpCall.Client(new InetSocketAddress(0), false, "", "");

  @Override
  protected List<FuzzedParser> parsers() {
    return List.of(
        FuzzedParser.ofBytes(
                V2FuzzTest::serve,
                Form.MalformedFormException.class,
                KeysRequest.BadRequestException.class)
            .seeds(
                """
                PUT /d?dir=true&ttl=3
                POST /d?value=a+%22b
                PUT /d/../e/_f?value=1&prevExist=false
                GET /?recursive=true&sorted=1&quorum=t
                DELETE /e?recursive=true
                """,
                """
                PUT http://h/a?value=1&ttl=9
                PUT /a?value=2&prevValue=1&noValueOnSuccess=true
                PUT /a?refresh=true&ttl=5&prevExist=true
                GET /a?wait=true&waitIndex=2&stream=true
                DELETE /a?prevIndex=3
                """));
  }

  private static void serve(byte[] input) throws Exception {
    var store = FuzzedStore.of(new MemoryStore());
    long now = 1L << 60;
    for (String line : new String(input, ISO_8859_1).lines().toList()) {
      String[] words = (line + " ").split(" ", -1);
      HttpCall call;
      try {
        call = HttpCall.of(words[0], words[1], Map.of(), CLIENT);
      } catch (IllegalArgumentException _) {
        continue;
      }
      now += SECOND_NANOS;
      perform(
          store,
          KeysRequest.of(
              call.method(), CleanPath.of(call), new Form(new byte[0], call.rawQuery()), now),
          now);
      store.apply(new V2Command.Expire(now));
    }
  }

  private static void perform(FuzzedStore store, KeysRequest request, long now) {
    try (ReadView view = store.kv().view()) {
      switch (request) {
        case KeysRequest.Change change -> respond(store.apply(change.command()));
        case KeysRequest.Get get ->
            respond(view.v2().get(get.path(), get.recursive(), now, ResponseBudget.ENDLESS));
        case KeysRequest.Watch watch -> view.v2().firstEvent(watch.from(), _ -> false);
      }
    }
  }

  private static void respond(Outcome outcome) {
    if (outcome instanceof Outcome.V2Done done) {
      requireJson(V2EventJson.event(done.event()));
    } else if (outcome instanceof Outcome.V2Rejected rejected) {
      requireJson(V2Error.of(rejected).answer().body().toStringUtf8());
    }
  }

  private static void requireJson(String text) {
    try (JsonParser parser = JSON.createParser(text)) {
      assertThat(parser.nextToken()).isEqualTo(JsonToken.START_OBJECT);
      assertThat(parser.skipChildren().nextToken()).isNull();
    } catch (IOException e) {
      throw new AssertionError(text, e);
    }
  }
}
