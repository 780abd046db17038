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
 * Checks the host names by which clients call the server. A web page can point its own host name to this machine (DNS
 * rebinding), and the browser then treats it as a page of this server. The {@code Host} header still contains that
 * name.
 *
 * <p>A caller who is logged in has presented credentials that such a page does not have. So nothing needs to be
 * configured behind a proxy if authentication is on.
 *
 * <p>Threading: any thread.
 */
final class HostHeaderCheck {
    /** An IP address involves no name server, and nobody can register a name without a dot. */
    private static final Pattern HARMLESS =
            Pattern.compile("\\[[0-9a-f:.]+\\]|[0-9]{1,3}(\\.[0-9]{1,3}){3}|[^.]*|([^.]+\\.)+localhost");

    private final Set<String> named;
    private final boolean checked;

    HostHeaderCheck(ServerConfig settings) {
        named = new HashSet<>(settings.get(ServerSettings.ALLOWED_HOSTS));
        checked = !named.isEmpty() || isLoopback(settings.get(ServerSettings.HOST));
        named.add(settings.get(ServerSettings.HOST).toLowerCase(Locale.ROOT));
    }

    private static boolean isLoopback(String host) {
        try {
            return Arrays.stream(InetAddress.getAllByName(host)).allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException e) {
            return false; // The server cannot listen there, and reports that when it tries.
        }
    }

    /**
     * Checks the host name that a request was sent to.
     *
     * @throws ForbiddenException if it is not one of the server's, and the caller is not logged in
     */
    void check(Context ctx, Caller caller) {
        String host = ctx.header("Host");
        if (!checked || host == null || caller.principal() != null) {
            return;
        }
        String name = withoutPort(host).toLowerCase(Locale.ROOT);
        if (!HARMLESS.matcher(name).matches() && !named.contains(name)) {
            throw new ForbiddenException("the request is for the host " + InputSanitizer.text(name)
                    + ", which is not a known name of this server: add it to server.allowed_hosts");
        }
    }

    private static String withoutPort(String host) {
        int colon = host.lastIndexOf(':');
        return colon > host.lastIndexOf(']') ? host.substring(0, colon) : host;
    }
}
