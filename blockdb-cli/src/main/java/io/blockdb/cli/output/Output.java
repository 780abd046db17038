package io.blockdb.cli.output;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Standard output: results and nothing else, in UTF-8, buffered until {@link #flush}. Unlike a {@code PrintStream}, it
 * does not ignore a failed write, but throws an {@link OutputException}.
 *
 * <p>Threading: one thread at a time.
 */
public final class Output extends OutputStream {
    private static final int BUFFER_SIZE = 64 << 10;

    private final OutputStream target;
    private final Cancellation cancellation;
    private final byte[] buffer = new byte[BUFFER_SIZE];
    private int buffered;
    private List<String> unproved = List.of();
    private @Nullable String claims;

    /** @param cancellation checked before every write, so that Ctrl-C also ends a long result */
    public Output(OutputStream target, Cancellation cancellation) {
        this.target = target;
        this.cancellation = cancellation;
    }

    /** Names what the running command could not check. Its JSON then says so in the field {@code unproved}. */
    public void unproved(List<String> words) {
        unproved = words;
    }

    /** Adds a word to those of {@link #unproved(List)}. */
    public void alsoUnproved(String word) {
        unproved = Stream.concat(unproved.stream(), Stream.of(word)).distinct().toList();
    }

    public List<String> unproved() {
        return unproved;
    }

    /** Sets the JSON of the field {@code claims} for the running command; null for none. */
    public void claims(@Nullable String json) {
        claims = json;
    }

    @Nullable
    String claims() {
        return claims;
    }

    /** Writes a text and ends the line. */
    public void line(String text) throws IOException {
        text(text);
        write('\n');
    }

    /** Writes a text. */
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
            pass(bytes, offset, length);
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

    /** Flushes. Standard output itself stays open: it is the process's. */
    @Override
    public void close() throws IOException {
        flush();
    }

    /** Drops what could not be written, because it would fail again at the end of the process. */
    private void drain() throws IOException {
        int length = buffered;
        buffered = 0;
        if (length > 0) {
            pass(buffer, 0, length);
        }
    }

    private void pass(byte[] bytes, int offset, int length) throws IOException {
        try {
            target.write(bytes, offset, length);
        } catch (IOException e) {
            throw new OutputException(e);
        }
    }
}
