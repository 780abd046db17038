package io.blockdb.cli.output;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes results, and nothing else, to standard output. The output is UTF-8, and is buffered until {@link #flush}.
 * Unlike a {@code PrintStream}, this class throws an {@link OutputException} if a write fails.
 *
 * <p>Threading: not thread-safe.
 */
public final class Output extends OutputStream {
    private static final int BUFFER_SIZE = 64 << 10;

    private final OutputStream target;
    private final Cancellation cancellation;
    private final byte[] buffer = new byte[BUFFER_SIZE];
    private int buffered;
    private List<String> unproved = List.of();
    private @Nullable String claims;

    /**
     * Creates a buffered output on a stream.
     *
     * @param cancellation checked before each string or array is written, so that Ctrl-C also ends a long result
     */
    public Output(OutputStream target, Cancellation cancellation) {
        this.target = target;
        this.cancellation = cancellation;
    }

    /**
     * Sets the keywords, such as {@code gaps}, for what the running command could not prove. JSON output lists them in
     * the field {@code unproved}.
     */
    public void unproved(List<String> words) {
        unproved = words;
    }

    /** Adds a keyword to the JSON field {@code unproved}, unless it is already listed. See {@link #unproved(List)}. */
    public void alsoUnproved(String word) {
        unproved = Stream.concat(unproved.stream(), Stream.of(word)).distinct().toList();
    }

    public List<String> unproved() {
        return unproved;
    }

    /** Sets the running command's verdict, as JSON that is output in the field {@code claims}; null for none. */
    public void claims(@Nullable String json) {
        claims = json;
    }

    @Nullable
    String claims() {
        return claims;
    }

    /** Writes a string and a newline. */
    public void line(String text) throws IOException {
        text(text);
        write('\n');
    }

    /** Writes a string without a newline. */
    public void text(String text) throws IOException {
        write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void write(int b) throws IOException {
        if (buffered == buffer.length) {
            drain();
        }
        buffer[buffered++] = (byte) b;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        cancellation.check();
        if (length > buffer.length - buffered) {
            drain();
        }
        if (length > buffer.length) {
            writeToTarget(bytes, offset, length);
        } else {
            System.arraycopy(bytes, offset, buffer, buffered, length);
            buffered += length;
        }
    }

    @Override
    public void flush() throws IOException {
        drain();
        try {
            target.flush();
        } catch (IOException e) {
            throw new OutputException(e);
        }
    }

    /** Flushes the buffer. Standard output itself stays open, because it belongs to the process. */
    @Override
    public void close() throws IOException {
        flush();
    }

    /**
     * Writes out the buffer. The buffer is emptied even if the write fails, because a retry at the end of the process
     * would fail again.
     */
    private void drain() throws IOException {
        int length = buffered;
        buffered = 0;
        if (length > 0) {
            writeToTarget(buffer, 0, length);
        }
    }

    private void writeToTarget(byte[] bytes, int offset, int length) throws IOException {
        try {
            target.write(bytes, offset, length);
        } catch (IOException e) {
            throw new OutputException(e);
        }
    }
}
