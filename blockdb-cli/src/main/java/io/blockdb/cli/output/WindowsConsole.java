package io.blockdb.cli.output;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jline.nativ.Kernel32;

/**
 * Writes UTF-8 output to a Windows console through the console's Unicode API, so that text is displayed correctly under
 * any code page. Output to files and pipes bypasses this class.
 */
public final class WindowsConsole extends OutputStream {
    private static final int ENABLE_VIRTUAL_TERMINAL_PROCESSING = 4;
    private static final int CHUNK = 4096;

    private final long handle;
    private final CharsetDecoder decoder =
            StandardCharsets.UTF_8.newDecoder().onMalformedInput(CodingErrorAction.REPLACE);

    /** The bytes that await decoding. Between writes, these are the first bytes of an incomplete UTF-8 character. */
    private final ByteBuffer bytes = ByteBuffer.allocate(CHUNK);

    private final CharBuffer chars = CharBuffer.allocate(CHUNK);

    private WindowsConsole(long handle) {
        this.handle = handle;
    }

    /**
     * Detects which standard streams are consoles, and returns streams that write to them through this class. It also
     * supplies {@code COLUMNS} from the console's width, unless that variable is set.
     */
    public static Streams attach(Streams plain) {
        try {
            Map<String, String> environment = new HashMap<>(plain.environment());
            boolean inIsConsole =
                    Kernel32.GetConsoleMode(Kernel32.GetStdHandle(Kernel32.STD_INPUT_HANDLE), new int[1]) != 0;
            OutputStream out = open(Kernel32.STD_OUTPUT_HANDLE, plain.out(), environment);
            OutputStream err = open(Kernel32.STD_ERROR_HANDLE, plain.err(), environment);
            String terminals = (inIsConsole ? "0" : "")
                    + (out instanceof WindowsConsole ? "1" : "")
                    + (err instanceof WindowsConsole ? "2" : "");
            return new Streams(plain.in(), out, err, terminals, environment);
        } catch (LinkageError e) {
            return plain; // A company's policy may block the native library that JLine unpacks.
        }
    }

    private static OutputStream open(int stream, OutputStream plain, Map<String, String> environment) {
        long handle = Kernel32.GetStdHandle(stream);
        int[] mode = new int[1];
        if (Kernel32.GetConsoleMode(handle, mode) == 0) {
            return plain;
        }
        if (Kernel32.SetConsoleMode(handle, mode[0] | ENABLE_VIRTUAL_TERMINAL_PROCESSING) == 0) {
            environment.put("TERM", "dumb");
        }
        var screen = new Kernel32.CONSOLE_SCREEN_BUFFER_INFO();
        if (Kernel32.GetConsoleScreenBufferInfo(handle, screen) != 0) {
            environment.putIfAbsent("COLUMNS", Integer.toString(screen.windowWidth()));
        }
        return new WindowsConsole(handle);
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] source, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            int count = Math.min(length - done, bytes.remaining());
            decoder.decode(bytes.put(source, offset + done, count).flip(), chars, false);
            bytes.compact();
            done += count;
            int[] written = new int[1];
            while (chars.position() > 0) {
                if (Kernel32.WriteConsoleW(handle, chars.array(), chars.position(), written, 0) == 0) {
                    throw new IOException(Kernel32.getLastErrorMessage());
                }
                chars.flip().position(written[0]).compact();
            }
        }
    }
}
