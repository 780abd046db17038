package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.ByteWriter;
import io.blockdb.server.http.fixtures.RunningServer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.http2.Flags;
import org.eclipse.jetty.http2.frames.FrameType;
import org.eclipse.jetty.http2.frames.PrefaceFrame;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Speaks HTTP/2 frame by frame, because a client library hides their order. */
@Tag("gate")
final class GrpcFlowControlTest {
    @Test
    void aLargerWindowIsAcknowledgedBeforeItIsUsed(@TempDir Path directory) throws IOException {
        try (RunningServer server = new RunningServer(directory.resolve("db"), Map.of());
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(60_000);
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            out.write(PrefaceFrame.PREFACE_BYTES);
            setWindow(out, 1);
            write(out, FrameType.HEADERS, Flags.END_HEADERS, 1, healthCheck());
            write(out, FrameType.DATA, Flags.END_STREAM, 1, new byte[5]);
            FrameType last;
            do {
                last = read(in);
            } while (last != FrameType.DATA);

            // The answer has seven bytes, and each round lets one more through.
            for (int window = 2; window <= 7; window++) {
                setWindow(out, window);
                assertEquals(List.of(FrameType.SETTINGS, FrameType.DATA), List.of(read(in), read(in)));
            }
            assertEquals(FrameType.HEADERS, read(in));
        }
    }

    private static byte[] healthCheck() {
        ByteWriter headers = new ByteWriter(256);
        for (String header : List.of(
                ":method POST",
                ":scheme http",
                ":authority localhost",
                ":path /grpc.health.v1.Health/Check",
                "content-type application/grpc")) {
            headers.u8(0);
            for (String word : header.split(" ", -1)) {
                headers.u8(word.length()).bytes(word.getBytes(US_ASCII));
            }
        }
        return headers.toBytes();
    }

    private static void setWindow(DataOutputStream out, int bytes) throws IOException {
        write(out, FrameType.SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, (byte) bytes});
    }

    private static void write(DataOutputStream out, FrameType type, int flags, int stream, byte[] payload)
            throws IOException {
        out.writeInt((payload.length << 8) | type.getType());
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }

    private static FrameType read(DataInputStream in) throws IOException {
        int lengthAndType = in.readInt();
        in.skipNBytes(5L + (lengthAndType >>> 8));
        return FrameType.from(lengthAndType & 0xff);
    }
}
