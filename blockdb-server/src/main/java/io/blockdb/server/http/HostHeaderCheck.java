package io.blockdb.server.http;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.javalin.http.Context;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Validates the {@code Host} header, to prevent DNS rebinding. In that attack, a web page points its own host name at
 * this machine, so that the browser treats the server as the page's origin. The {@code Host} header still contains the
 * attacker's name.
 *
 * <p>Authenticated callers are exempt, because such a page has no credentials. With authentication on, a server behind
 * a proxy therefore needs no list of host names.
 *
 * <p>Threading: thread-safe.
 */
final class HostHeaderCheck {
    /**
     * Matches the hosts that an attacker cannot rebind: IP addresses, which involve no DNS, and dotless or
     * {@code .localhost} names, which nobody can register.
     */
    private static final Pattern HARMLESS =
            Pattern.compile("\\[[0-9a-f:.]+\\]|[0-9]{1,3}(\\.[0-9]{1,3}){3}|[^.]*|([^.]+\\.)+localhost");

    private final Set<String> allowedHosts;
    private final boolean enabled;

    HostHeaderCheck(ServerConfig settings) {
        allowedHosts = new HashSet<>(settings.get(ServerSettings.ALLOWED_HOSTS));
        enabled = !allowedHosts.isEmpty() || isLoopback(settings.get(ServerSettings.HOST));
        allowedHosts.add(settings.get(ServerSettings.HOST).toLowerCase(Locale.ROOT));
    }

    private static boolean isLoopback(String host) {
        try {
            return Arrays.stream(InetAddress.getAllByName(host)).allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException e) {
            return false; // The server reports the unknown host when it tries to listen.
        }
    }

    /**
     * Checks the host name that a request was sent to.
     *
     * @throws ForbiddenException if the name is not one of the server's, and the caller is not authenticated
     */
    void check(Context ctx, Caller caller) {
        String host = ctx.header("Host");
        if (!enabled || host == null || caller.principal() != null) {
            return;
        }
        String name = withoutPort(host).toLowerCase(Locale.ROOT);
        if (!HARMLESS.matcher(name).matches() && !allowedHosts.contains(name)) {
            throw new ForbiddenException("the request is for the host " + InputSanitizer.text(name)
                    + ", which is not a known name of this server: add it to server.allowed_hosts");
        }
    }

    private static String withoutPort(String host) {
        int colon = host.lastIndexOf(':');
        return colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
    }
}
