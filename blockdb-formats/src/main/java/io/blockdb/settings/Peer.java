package io.blockdb.settings;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Another node of the cluster, written {@code id:host:port} or {@code id:host:port:raftport}. An IPv6 address is
 * written in brackets.
 *
 * @param id its node id
 * @param host its name or address
 * @param port where it serves clients
 * @param raftPort where it serves its peers
 */
public record Peer(String id, String host, int port, int raftPort) {
    private static final Pattern FORM = Pattern.compile(
            "([^:]+):(\\[[0-9A-Fa-f:.]+(?:%[A-Za-z0-9]+)?\\]|[^:\\s\\[\\]]+):([0-9]{1,5})(?::([0-9]{1,5}))?");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    /** The default difference between a node's port for peers and its port for clients. */
    public static final int RAFT_PORT_DISTANCE = 1000;

    /** The default port for peers of a node with this port for clients. */
    public static int raftPort(int port) {
        return port + RAFT_PORT_DISTANCE;
    }

    /** A node with an unknown id at an address written {@code host:port}. */
    public static Peer at(String address) {
        int colon = address.lastIndexOf(':');
        int port = Integer.parseInt(address.substring(colon + 1));
        return new Peer("", address.substring(0, colon), port, raftPort(port));
    }

    /** Parses a peer whose id may be left out, as in {@code host:port:raftport}; empty if the text is not valid. */
    public static Optional<Peer> parseWithOrWithoutId(String text) {
        return parse("id:" + text).or(() -> parse(text));
    }

    /** Whether a text is {@code host:port} of a node whose port for peers can be the default one. */
    public static boolean isAddress(String text) {
        return parse("id:" + text)
                .filter(peer -> text.equals(peer.host + ":" + peer.port))
                .isPresent();
    }

    /** Parses a peer; empty if the text is not valid. */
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

    /** Whether the text is a valid name of a node. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /** The peer in the form that {@link #parse} reads. The last part is left out if it is the default. */
    @Override
    public String toString() {
        String text = id + ":" + host + ":" + port;
        return raftPort == port + RAFT_PORT_DISTANCE ? text : text + ":" + raftPort;
    }
}
