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
 * Finds a client's address for HTTP and gRPC. Lock-outs, limits and logs all use this result.
 *
 * <p>Each proxy appends the address of its caller to {@code X-Forwarded-For}. So an entry is true only if a trusted
 * proxy has written it, and the client is the rightmost address that is not trusted. Jetty's own support takes the
 * leftmost entry from any caller, which lets a client choose its address.
 *
 * <p>Threading: immutable.
 */
public record TrustedProxies(List<AddressRange> ranges) {
    /** Some proxies add a port: {@code 192.0.2.5:4711}, {@code [2001:db8::5]:4711} or {@code 2001:db8::5:54711}. */
    private static final Pattern WITH_PORT = Pattern.compile("\\[([^\\]]+)\\](?::[0-9]{1,5})?|(.+):[0-9]{1,5}");

    /**
     * The client's address, with IPv6 in brackets and not abbreviated. If a proxy names no valid address, that proxy
     * counts as the client.
     *
     * @param peer the other end of the connection
     */
    public String clientAddress(InetAddress peer, HttpFields headers) {
        InetAddress client = isTrusted(peer)
                ? rightmostUntrusted(peer, String.join(",", headers.getValuesList(HttpHeader.X_FORWARDED_FOR)))
                : peer;
        return HostPort.normalizeHost(client.getHostAddress());
    }

    /** Reads from the right, so it never parses what the client has written. */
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

    /** Without brackets, a short port can look like the last group of an IPv6 address. Then it counts as that group. */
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
