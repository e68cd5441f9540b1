/// Tools for all tests: golden files, seed loops, processes, addresses and certificates.
@NullMarked
package io.kvorum.testkit;

import org.jspecify.annotations.NullMarked;
