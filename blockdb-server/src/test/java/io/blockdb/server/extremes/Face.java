package io.blockdb.server.extremes;

import io.blockdb.server.extremes.Extremes.Dimension;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.concurrent.Callable;

/** A protocol of the server. It takes its operations from the server's own description, so none is forgotten. */
interface Face {
    int PATIENCE_MILLIS = 600_000;
    int PAUSE_MILLIS = 100;

    enum Verdict {
        DONE,
        REFUSED,
        /** The server says that the request may be repeated later. */
        BUSY,
        /** An error of the server itself. */
        BROKEN
    }

    record Outcome(Verdict verdict, String text) {}

    List<String> operations() throws IOException;

    /** Makes a request, which can then be sent any number of times. */
    Callable<Outcome> request(String operation, Extremes extremes) throws IOException;

    /** Opens a connection and sends bytes. */
    static Socket send(int port, byte[] request, boolean slow) throws IOException, InterruptedException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(PATIENCE_MILLIS);
        int piece = slow ? request.length / 4 + 1 : request.length;
        try {
            for (int at = 0; at < request.length; at += piece) {
                socket.getOutputStream().write(request, at, Math.min(piece, request.length - at));
                Thread.sleep(slow ? PAUSE_MILLIS : 0);
            }
        } catch (SocketException refusedEarly) {
            return socket; // The answer may still be there.
        }
        return socket;
    }

    static boolean isSlow(Extremes extremes) {
        return extremes.is(Dimension.SLOW);
    }
}
