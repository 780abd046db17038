package io.blockdb.testing;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves TCP ports of the loopback address, for servers that must know their port before they start, or that start
 * again on the same port. A test that can let its server choose port 0 does not need this.
 *
 * <p>A port that was merely free a moment ago can go to any outgoing connection or to another test. These ports cannot.
 * They lie below the range from which systems give out ports. And this process holds the UDP port of the same number
 * until it ends, which tells all other tests on this machine that the TCP port is taken.
 */
public final class Ports {
    /** By default, a server listens for other members on a port that is this much higher than its port for clients. */
    public static final int MEMBER_DISTANCE = 1000;

    private static final int FIRST = 10_000;
    private static final int END = 30_000;
    private static final int ATTEMPTS = 1000;

    /** Keeps the sockets reachable, because the garbage collector would close them. */
    private static final Queue<DatagramSocket> HELD = new ConcurrentLinkedQueue<>();

    private Ports() {}

    /** Reserves a port. */
    public static int reserve() throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST, END);
            if (tryReserve(port)) {
                return port;
            }
        }
        throw new BindException("no port from " + FIRST + " to " + END + " was free in " + ATTEMPTS + " attempts");
    }

    /** Reserves a port for clients, and the port for members that belongs to it. Returns the first. */
    public static int reserveForMember() throws IOException {
        int port = reserve();
        return tryReserve(port + MEMBER_DISTANCE) ? port : reserveForMember();
    }

    static boolean tryReserve(int port) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try {
            HELD.add(new DatagramSocket(port, loopback));
            new ServerSocket(port, 1, loopback).close();
            return true;
        } catch (BindException taken) {
            return false;
        }
    }

    /** Reserves some ports for members that differ only in their last digit, and returns the first, which ends in 0. */
    public static int reserveRow(int count) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(FIRST, END) / 10 * 10;
            int next = first;
            while (next < first + count && tryReserve(next) && tryReserve(next + MEMBER_DISTANCE)) {
                next++;
            }
            if (next == first + count) {
                return first;
            }
        }
        throw new BindException("no " + count + " ports in a row were free in " + ATTEMPTS + " attempts");
    }
}
