package io.kvorum.operator.workarounds;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.io.InputStream;

/// Reads longer keys and deeper values than Jackson allows. No schema limits them in
/// `managedFields` or in a Pod template, and one unreadable object would stop a whole informer.
public final class ApiJsonFactory extends JsonFactory {
  private static final long serialVersionUID = 1L;

  /// Deeper objects and arrays are read as empty, or they could overflow the stack. No valid field
  /// is that deep.
  private static final int MAX_DEPTH = 100;

  public ApiJsonFactory() {
    super(
        new JsonFactoryBuilder()
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxNameLength(Integer.MAX_VALUE)
                    .maxNestingDepth(Integer.MAX_VALUE)
                    .build()));
  }

  @Override
  public JsonParser createParser(InputStream in) throws IOException {
    return new JsonParserDelegate(super.createParser(in)) {
      @Override
      public JsonToken nextToken() throws IOException {
        return getParsingContext().getNestingDepth() > MAX_DEPTH
            ? delegate.skipChildren().currentToken()
            : delegate.nextToken();
      }
    };
  }
}
