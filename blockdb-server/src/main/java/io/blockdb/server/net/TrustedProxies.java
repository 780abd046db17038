package io.blockdb.server.net;

import io.blockdb.server.config.AddressRange;
import java.net.InetAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.util.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * Determines the client address of an HTTP or gRPC request that may have passed through proxies. Lockouts, limits and
 * logs all use this address.
 *
 * <p>Each proxy appends its caller's address to {@code X-Forwarded-For}. An element is reliable only if a trusted proxy
 * wrote it, so the client is the rightmost untrusted address. Jetty's own support takes the leftmost element from any
 * caller, which lets a client spoof its address.
 *
 * <p>Threading: immutable, and so thread-safe.
 */
public record TrustedProxies(List<AddressRange> ranges) {
    /**
     * Matches an address with the port that some proxies append: {@code 192.0.2.5:4711}, {@code [2001:db8::5]:4711} or
     * {@code 2001:db8::5:54711}.
     */
    private static final Pattern WITH_PORT = Pattern.compile("\\[([^\\]]+)\\](?::[0-9]{1,5})?|(.+):[0-9]{1,5}");

    /**
     * Returns the client's IP address; an IPv6 address is in brackets and not abbreviated. If a trusted proxy reports
     * no valid address, that proxy counts as the client.
     *
     * @param peer the other end of the connection
     */
    public String clientAddress(InetAddress peer, HttpFields headers) {
        InetAddress client = isTrusted(peer)
                ? rightmostUntrusted(peer, String.join(",", headers.getValuesList(HttpHeader.X_FORWARDED_FOR)))
                : peer;
        return HostPort.normalizeHost(client.getHostAddress());
    }

    /**
     * Returns the rightmost address in {@code X-Forwarded-For} that is not a trusted proxy. It scans from the right, so
     * it never parses elements that the client has supplied.
     */
    private InetAddress rightmostUntrusted(InetAddress proxy, String entries) {
        InetAddress caller = proxy;
        for (int end = entries.length(); end > 0 && isTrusted(caller); ) {
            int comma = entries.lastIndexOf(',', end - 1);
            InetAddress named = parse(entries.substring(comma + 1, end).strip());
            if (named == null) {
                break;
            }
            caller = named;
            end = comma;
        }
        return caller;
    }

    /**
     * Parses an IP address with an optional port, and returns null if it is invalid. After an IPv6 address without
     * brackets, a short port is ambiguous, and is read as the address's last group.
     */
    private static @Nullable InetAddress parse(String entry) {
        InetAddress whole = AddressRange.literal(entry);
        Matcher parts = WITH_PORT.matcher(entry);
        return whole != null || !parts.matches()
                ? whole
                : AddressRange.literal(parts.group(parts.group(1) != null ? 1 : 2));
    }

    private boolean isTrusted(InetAddress address) {
        return !ranges.isEmpty() && ranges.stream().anyMatch(range -> range.contains(address));
    }
}
