package io.blockdb.server.config;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A single IP address, or a network in CIDR notation such as {@code 10.0.0.0/8}.
 *
 * @param bits the prefix length: how many leading bits an address must share with {@code network}
 */
public record AddressRange(InetAddress network, int bits) {
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f]{0,4}:[0-9A-Fa-f:.]{1,44}");

    static Optional<AddressRange> parse(String text) {
        String[] parts = text.split("/", 2);
        InetAddress network = literal(parts[0]);
        if (network == null || (parts.length == 2 && !parts[1].matches("[0-9]{1,3}"))) {
            return Optional.empty();
        }
        int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : width(network);
        return bits > width(network) ? Optional.empty() : Optional.of(new AddressRange(network, bits));
    }

    /** Parses an IPv4 or IPv6 literal, or returns null if the text is not one. It never does a DNS lookup. */
    @SuppressWarnings("AddressSelection") // A literal has only one address.
    public static @Nullable InetAddress literal(String text) {
        try {
            if (IPV4.matcher(text).matches()) {
                return InetAddress.getByName(text);
            }
            // The brackets make Java parse the text as an IPv6 literal, and never resolve it as a host name.
            return IPV6.matcher(text).matches() ? InetAddress.getByName("[" + text + "]") : null;
        } catch (UnknownHostException malformed) {
            return null;
        }
    }

    /** Returns whether the address is in this range. An IPv4 address never matches an IPv6 range, nor the reverse. */
    public boolean contains(InetAddress address) {
        return width(address) == width(network) && prefix(address).equals(prefix(network));
    }

    private BigInteger prefix(InetAddress address) {
        return new BigInteger(1, address.getAddress()).shiftRight(width(address) - bits);
    }

    private static int width(InetAddress address) {
        return address.getAddress().length * Byte.SIZE;
    }

    /** Returns the range as it is written in the settings. */
    @Override
    public String toString() {
        return network.getHostAddress() + (bits == width(network) ? "" : "/" + bits);
    }
}
