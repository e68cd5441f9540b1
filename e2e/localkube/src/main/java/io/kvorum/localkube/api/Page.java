package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/// One page of a list response.
///
/// @param version the resource version of the list
/// @param next the continue token, or "" on the last page
/// @param remaining the number of items after this page
public record Page(long version, List<ObjectNode> items, String next, int remaining) {}
