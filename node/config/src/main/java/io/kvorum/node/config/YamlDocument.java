package io.kvorum.node.config;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/// The first document of a YAML text, as etcd reads it. Scalars stay text: the name 0123 is not
/// octal, and the token "no" is not false. All methods report mistakes by a [YAMLException].
///
/// @param root null if the text has no document
/// @param hasMore whether anything follows the document
record YamlDocument(@Nullable Node root, boolean hasMore) {

  /// Far more than any configuration has, with all aliases expanded.
  private static final int MAX_NODES = 20_000;

  static YamlDocument parse(String original) {
    var options = new LoaderOptions();
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    var text = new StringBuilder(original);
    // Each round but the last removes a tab or a backslash.
    while (true) {
      var parser = new ParserImpl(new StreamReader(text.toString()), options);
      var composer = new Composer(parser, new Resolver(), options);
      try {
        Node root = composer.checkNode() ? bounded(composer.getNode()) : null;
        return new YamlDocument(root, hasMore(composer));
      } catch (MarkedYAMLException e) {
        if (e.getProblemMark() == null
            || !maybeRepair(text, text.offsetByCodePoints(0, e.getProblemMark().getIndex()))) {
          throw e;
        }
      }
    }
  }

  /// Rejects aliases that contain themselves, or that double the document with each line.
  private static Node bounded(Node root) {
    var nodes = new ArrayList<>(List.of(root));
    for (int i = 0; i < nodes.size(); i++) {
      if (nodes.size() > MAX_NODES) {
        throw new YAMLException("with its aliases it has more than " + MAX_NODES + " values");
      } else if (nodes.get(i) instanceof SequenceNode list) {
        nodes.addAll(list.getValue());
      } else if (nodes.get(i) instanceof MappingNode section) {
        section.getValue().forEach(pair -> nodes.add(pair.getValueNode()));
      }
    }
    return root;
  }

  private static boolean hasMore(Composer composer) {
    try {
      return composer.checkNode() && (!isUnset(composer.getNode()) || composer.checkNode());
    } catch (YAMLException _) {
      return true;
    }
  }

  /// Rewrites what etcd reads and SnakeYAML does not: the escape `\'`, and a tab between tokens. A
  /// tab may indent only inside brackets.
  private static boolean maybeRepair(StringBuilder text, int at) {
    if (at > 0 && text.indexOf("\\'", at - 1) == at - 1) {
      text.deleteCharAt(at - 1);
      return true;
    }
    String before = text.substring(0, at);
    boolean indents = before.substring(before.lastIndexOf('\n') + 1).isBlank();
    int brackets =
        before.chars().map(c -> c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0).sum();
    if (text.indexOf("\t", at) != at || (indents && brackets <= 0)) {
      return false;
    }
    text.setCharAt(at, ' ');
    return true;
  }

  /// Returns a section's values by key, with those that `<<` merges in. The last one wins.
  static Map<String, Node> entries(Node section) {
    if (!(section instanceof MappingNode mapping)) {
      throw new YAMLException("expected keys and values");
    }
    var entries = new LinkedHashMap<String, Node>();
    for (NodeTuple pair : mapping.getValue()) {
      Node value = pair.getValueNode();
      if (pair.getKeyNode().getTag().equals(Tag.MERGE)) {
        items(value).reversed().forEach(merged -> entries.putAll(entries(merged)));
      } else {
        entries.put(text(pair.getKeyNode()), value);
      }
    }
    return entries;
  }

  /// Returns a scalar, or those of a list with commas between them.
  static String text(Node value) {
    return items(value).stream()
        .filter(item -> !item.getTag().equals(Tag.NULL))
        .map(YamlDocument::scalar)
        .collect(Collectors.joining(","));
  }

  private static String scalar(Node node) {
    if (!(node instanceof ScalarNode scalar)) {
      throw new YAMLException("line " + (node.getStartMark().getLine() + 1) + ": expected a value");
    }
    return node.getTag().equals(Tag.BINARY)
        ? new String(Base64.getMimeDecoder().decode(scalar.getValue()), StandardCharsets.UTF_8)
        : scalar.getValue();
  }

  private static List<Node> items(Node value) {
    return value instanceof SequenceNode list ? list.getValue() : List.of(value);
  }

  static boolean isUnset(Node value) {
    return value instanceof ScalarNode && text(value).isEmpty();
  }

  /// Whether a value, or anything in it, has an anchor.
  static boolean hasAnchor(Node value) {
    return value.getAnchor() != null
        || (value instanceof SequenceNode
            && items(value).stream().anyMatch(YamlDocument::hasAnchor))
        || (value instanceof MappingNode section
            && section.getValue().stream().anyMatch(pair -> hasAnchor(pair.getValueNode())));
  }
}
