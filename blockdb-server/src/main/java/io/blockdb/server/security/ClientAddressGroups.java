package io.blockdb.server.security;

import java.util.Arrays;

/** Maps client IP addresses to the groups by which per-client limits, such as login failures, are counted. */
public final class ClientAddressGroups {
    private static final int NETWORK_GROUPS = 4;

    private ClientAddressGroups() {}

    /**
     * Returns the group of an IP address: an IPv4 address itself, or the /64 prefix of an IPv6 address, because a
     * single machine usually gets that whole range.
     *
     * @param address the address as the JVM formats it, without {@code ::} abbreviation
     */
    public static String of(String address) {
        if (address.indexOf(':') < 0) {
            return address;
        }
        int zone = address.indexOf('%');
        String bare = zone < 0 ? address : address.substring(0, zone);
        String[] groups = bare.replace("[", "").replace("]", "").split(":", -1);
        return groups.length < 2 * NETWORK_GROUPS
                ? address
                : String.join(":", Arrays.copyOf(groups, NETWORK_GROUPS)) + "::/64";
    }
}
