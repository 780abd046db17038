package io.blockdb.settings;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The ID and address of a cluster node, written {@code id:host:port} or {@code id:host:port:raftport}. An IPv6 address
 * is written in brackets.
 *
 * @param id the node's ID
 * @param host the node's host name or IP address
 * @param port the port for clients
 * @param raftPort the port for Raft traffic between members
 */
public record Peer(String id, String host, int port, int raftPort) {
    private static final Pattern FORM = Pattern.compile(
            "([^:]+):(\\[[0-9A-Fa-f:.]+(?:%[A-Za-z0-9]+)?\\]|[^:\\s\\[\\]]+):([0-9]{1,5})(?::([0-9]{1,5}))?");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    /** The default offset of a node's Raft port from its client port. */
    public static final int RAFT_PORT_DISTANCE = 1000;

    /** Returns the default Raft port of a node with the given client port. */
    public static int raftPort(int port) {
        return port + RAFT_PORT_DISTANCE;
    }

    /** Returns a peer at {@code host:port}, with an empty ID and the default Raft port. */
    public static Peer at(String address) {
        int colon = address.lastIndexOf(':');
        int port = Integer.parseInt(address.substring(colon + 1));
        return new Peer("", address.substring(0, colon), port, raftPort(port));
    }

    /**
     * Parses a peer whose ID may be omitted, as in {@code host:port:raftport}. Returns empty if the text is invalid.
     */
    public static Optional<Peer> parseWithOrWithoutId(String text) {
        return parse("id:" + text).or(() -> parse(text));
    }

    /** Returns whether the text has the form {@code host:port}, and the default Raft port for it would be valid. */
    public static boolean isAddress(String text) {
        return parse("id:" + text)
                .filter(peer -> text.equals(peer.host + ":" + peer.port))
                .isPresent();
    }

    /** Parses {@code id:host:port} or {@code id:host:port:raftport}. Returns empty if the text is invalid. */
    public static Optional<Peer> parse(String text) {
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches() || !isName(matcher.group(1))) {
            return Optional.empty();
        }
        int port = Integer.parseInt(matcher.group(3));
        String written = matcher.group(4);
        int raftPort = written == null ? port + RAFT_PORT_DISTANCE : Integer.parseInt(written);
        boolean ports = port >= 1 && port <= 65_535 && raftPort >= 1 && raftPort <= 65_535;
        return ports ? Optional.of(new Peer(matcher.group(1), matcher.group(2), port, raftPort)) : Optional.empty();
    }

    /** Returns whether the text is a valid node ID. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /** Returns the form that {@link #parse} reads. The Raft port is omitted if it is the default. */
    @Override
    public String toString() {
        String text = id + ":" + host + ":" + port;
        return raftPort == port + RAFT_PORT_DISTANCE ? text : text + ":" + raftPort;
    }
}
