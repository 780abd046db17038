package io.blockdb.server.security;

import java.util.Arrays;

/** Groups client addresses for counting. */
public final class ClientAddressGroups {
    private static final int NETWORK_GROUPS = 4;

    private ClientAddressGroups() {}

    /**
     * The group of an address: the address itself, or for IPv6 its first 64 bits, because a single machine usually gets
     * that whole range.
     *
     * @param address the address as the JVM writes it, with IPv6 groups not abbreviated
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
