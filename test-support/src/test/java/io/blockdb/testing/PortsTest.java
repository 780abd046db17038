package io.blockdb.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortsTest {
    @Test
    void aReservedPortCanBeBoundButNotReservedAgain() throws IOException {
        int first = Ports.reserveForMember();
        for (int port : new int[] {first, first + Ports.MEMBER_DISTANCE}) {
            try (ServerSocket server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                assertEquals(port, server.getLocalPort());
            }
            assertFalse(Ports.tryReserve(port));
        }
    }

    @Test
    void aPortOnWhichSomebodyListensIsNotReserved() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertFalse(Ports.tryReserve(server.getLocalPort()));
        }
    }
}
