package io.kvorum.console;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// The settings of a console.
///
/// @param hosts the names, beside those of loopback, by which browsers may reach it
/// @param tls null to serve plain HTTP
/// @param storeLogin whether everybody logs in as a user of the store; otherwise the link does
/// @param hidden the keys whose values are sent only on request
/// @param idle the time without a call after which a session ends
public record ConsoleConfig(
    InetSocketAddress address,
    List<String> hosts,
    @Nullable SSLContext tls,
    boolean storeLogin,
    boolean readOnly,
    Pattern hidden,
    Duration idle) {}
