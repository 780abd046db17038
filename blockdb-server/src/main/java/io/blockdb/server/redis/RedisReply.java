package io.blockdb.server.redis;

import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The output buffer of one Redis connection. It encodes replies in the protocol version that the client has chosen,
 * RESP2 or RESP3.
 *
 * <p>Threading: used by one thread at a time.
 */
final class RedisReply {
    /** The length of the reply that {@link #ok} appends, in bytes. */
    static final int OK_LENGTH = 5;

    /** The initial capacity in bytes, to which a large buffer shrinks after it is sent. */
    private static final int INITIAL_CAPACITY = 256;

    /**
     * A buffer up to this many bytes is not charged to the memory budget, because the connection limit already bounds
     * it.
     */
    private static final int UNCHARGED_BYTES = 4 << 10;

    /**
     * The size of one page of the buffer, in bytes. Like {@link ChunkedBytes}, the buffer avoids very large arrays. The
     * first page starts small, and grows to this size.
     */
    private static final int PAGE = 64 << 10;

    private final MemoryBudget.Account memory;
    private byte[][] pages = {new byte[INITIAL_CAPACITY]};
    private int capacity = INITIAL_CAPACITY;
    private int size;
    private int protocol = 2;

    /**
     * Creates an empty buffer for RESP2.
     *
     * @param memory is charged for the buffer while it is large
     */
    RedisReply(MemoryBudget.Account memory) {
        this.memory = memory;
    }

    /** Returns the RESP version: 2 or 3. */
    int protocol() {
        return protocol;
    }

    void protocol(int version) {
        this.protocol = version;
    }

    int size() {
        return size;
    }

    /** Discards all bytes from offset {@code to} onwards. */
    void truncate(int to) {
        size = to;
    }

    /** Removes all bytes from offset {@code from} onwards, and returns them. */
    ChunkedBytes.Stream cut(int from) {
        ChunkedBytes rest = new ChunkedBytes();
        for (int at = from; at < size; at = from + rest.length()) {
            rest.write(pages[at / PAGE], at % PAGE, Math.min(size - at, PAGE - at % PAGE));
        }
        size = from;
        return rest.stream();
    }

    /**
     * Appends the next {@code length} bytes that {@link #cut} removed. These bytes are the replies to committed writes,
     * so they are appended even if the memory budget is exhausted.
     */
    void restore(ChunkedBytes.Stream cut, int length) {
        Objects.checkFromIndexSize(0, length, cut.available());
        grow(length, true);
        for (int end = size + length; size < end; ) {
            size += cut.read(pages[size / PAGE], size % PAGE, Math.min(end - size, PAGE - size % PAGE));
        }
    }

    /**
     * Inserts a few bytes at {@code offset}, such as the header of an array whose length was not known in advance.
     * {@code head} supplies the bytes by appending them to this buffer.
     */
    void insert(int offset, Runnable head) {
        int end = size;
        head.run();
        byte[] written = cut(end).readAllBytes();
        for (int at = end - 1; at >= offset; at--) {
            set(at + written.length, get(at));
        }
        size = offset;
        raw(written);
        size = end + written.length;
    }

    /** Returns whether a non-null array begins at the given offset. */
    boolean isArrayAt(int offset) {
        return offset + 1 < size && get(offset) == '*' && get(offset + 1) != '-';
    }

    private byte get(int offset) {
        return pages[offset / PAGE][offset % PAGE];
    }

    private void set(int offset, int value) {
        pages[offset / PAGE][offset % PAGE] = (byte) value;
    }

    /** Returns buffers that wrap the content without copying it. */
    ByteBuffer[] buffers() {
        ByteBuffer[] buffers = new ByteBuffer[(size + PAGE - 1) / PAGE];
        Arrays.setAll(buffers, page -> ByteBuffer.wrap(pages[page], 0, Math.min(PAGE, size - page * PAGE)));
        return buffers;
    }

    /** Empties the buffer, and releases its memory if it is large. */
    void clear() {
        if (capacity > UNCHARGED_BYTES) {
            pages = new byte[][] {new byte[INITIAL_CAPACITY]};
            capacity = INITIAL_CAPACITY;
            memory.close();
        }
        size = 0;
    }

    /**
     * Ensures capacity for {@code more} additional bytes.
     *
     * @throws StoreException if the memory budget cannot provide them
     */
    void reserve(int more) {
        grow(more, false);
    }

    private void grow(int more, boolean ignoreBudget) {
        if (capacity - size >= more) {
            return;
        }
        long length = inPages(Math.max((long) size + more, Math.min(PAGE, 2L * capacity)));
        if (length > UNCHARGED_BYTES
                && (length > Integer.MAX_VALUE - PAGE || !memory.tryTake(length - memory.held()))) {
            if (!ignoreBudget) {
                boolean fitsLater = memory.canEverHold(length);
                throw new StoreException(
                        fitsLater ? ErrorCode.BUSY : ErrorCode.TOO_LARGE,
                        "there is not enough memory for such a large answer" + (fitsLater ? " now" : "")
                                + ": ask for less at once, for example with SCAN");
            }
            length = inPages((long) size + more + UNCHARGED_BYTES);
        }
        capacity = (int) length;
        if (pages[0].length < PAGE) {
            pages[0] = Arrays.copyOf(pages[0], Math.min(PAGE, capacity));
        }
        int before = pages.length;
        pages = Arrays.copyOf(pages, Math.max(1, capacity / PAGE));
        for (int page = before; page < pages.length; page++) {
            pages[page] = new byte[PAGE];
        }
    }

    /** Rounds a length above one page up to whole pages. */
    private static long inPages(long length) {
        return length <= PAGE ? length : (length + PAGE - 1) / PAGE * PAGE;
    }

    private RedisReply raw(byte[] encoded) {
        reserve(encoded.length);
        for (int at = 0; at < encoded.length; ) {
            int count = Math.min(encoded.length - at, PAGE - size % PAGE);
            System.arraycopy(encoded, at, pages[size / PAGE], size % PAGE, count);
            at += count;
            size += count;
        }
        return this;
    }

    private void line(char type, String text) {
        reserve(text.length() + 3);
        set(size++, type);
        for (int i = 0; i < text.length(); i++) {
            set(size++, text.charAt(i));
        }
        set(size++, '\r');
        set(size++, '\n');
    }

    private void line(char type, long number) {
        if (number >= 0 && number < 10) {
            reserve(4);
            set(size++, type);
            set(size++, '0' + (int) number);
            set(size++, '\r');
            set(size++, '\n');
        } else {
            line(type, Long.toString(number));
        }
    }

    /** Appends a simple string, such as {@code OK}. */
    RedisReply status(String text) {
        line('+', text);
        return this;
    }

    RedisReply ok() {
        return status("OK");
    }

    /**
     * Appends an error, whose text is an upper-case code followed by a message. It succeeds even if the memory budget
     * is exhausted.
     */
    RedisReply error(String text) {
        byte[] utf8 = text.replace('\r', ' ').replace('\n', ' ').getBytes(StandardCharsets.UTF_8);
        grow(utf8.length + 3, true);
        line('-', new String(utf8, StandardCharsets.ISO_8859_1));
        return this;
    }

    RedisReply integer(long number) {
        line(':', number);
        return this;
    }

    RedisReply bulk(byte[] value) {
        reserve(value.length + 16);
        line('$', value.length);
        raw(value);
        set(size++, '\r');
        set(size++, '\n');
        return this;
    }

    RedisReply bulk(String text) {
        return bulk(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Appends a bulk string, or a null reply if {@code value} is null. */
    RedisReply value(byte @Nullable [] value) {
        return value == null ? none() : bulk(value);
    }

    /** Appends human-readable text: a verbatim string in RESP3, and a bulk string in RESP2. */
    RedisReply text(String text) {
        if (protocol == 2) {
            return bulk(text);
        }
        byte[] utf8 = ("txt:" + text).getBytes(StandardCharsets.UTF_8);
        line('=', utf8.length);
        raw(utf8);
        return raw(new byte[] {'\r', '\n'});
    }

    /** Appends a null reply, which is the null bulk string in RESP2. */
    RedisReply none() {
        return protocol == 2 ? raw(new byte[] {'$', '-', '1', '\r', '\n'}) : raw(new byte[] {'_', '\r', '\n'});
    }

    /** Appends a null reply, which is the null array in RESP2. */
    RedisReply noArray() {
        return protocol == 2 ? raw(new byte[] {'*', '-', '1', '\r', '\n'}) : none();
    }

    /** Appends the header of an array. The caller then appends {@code count} elements. */
    RedisReply array(int count) {
        line('*', count);
        return this;
    }

    /** Appends the header of a set, which is an array in RESP2. The caller then appends {@code count} elements. */
    RedisReply set(int count) {
        line(protocol == 2 ? '*' : '~', count);
        return this;
    }

    /**
     * Appends the header of a map, which is a flat array in RESP2. The caller then appends {@code count} pairs of key
     * and value.
     */
    RedisReply map(int count) {
        line(protocol == 2 ? '*' : '%', protocol == 2 ? 2L * count : count);
        return this;
    }

    /**
     * Appends the header of a push message, which is an array in RESP2. The caller then appends {@code count} elements.
     */
    RedisReply push(int count) {
        line(protocol == 2 ? '*' : '>', count);
        return this;
    }
}
