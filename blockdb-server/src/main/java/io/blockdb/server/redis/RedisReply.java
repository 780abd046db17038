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
 * The bytes that a client gets, in the version of the protocol that it has chosen.
 *
 * <p>Threading: one thread at a time.
 */
final class RedisReply {
    /** The bytes of {@link #ok}. */
    static final int OK_LENGTH = 5;

    /** What an idle connection keeps. */
    private static final int KEPT = 256;

    /** Replies up to this many bytes are not counted: the number of connections limits them. */
    private static final int SMALL = 4 << 10;

    /** A long reply is in pages, for the reason that {@link ChunkedBytes} gives. The first page grows to this size. */
    private static final int PAGE = 64 << 10;

    private final MemoryBudget.Account memory;
    private byte[][] pages = {new byte[KEPT]};
    private int capacity = KEPT;
    private int size;
    private int protocol = 2;

    /** @param memory counts large replies */
    RedisReply(MemoryBudget.Account memory) {
        this.memory = memory;
    }

    /** Version of the protocol: 2 or 3. */
    int protocol() {
        return protocol;
    }

    void protocol(int version) {
        this.protocol = version;
    }

    int size() {
        return size;
    }

    /** Removes everything behind a size. */
    void truncate(int to) {
        size = to;
    }

    /** Removes everything behind a place, and returns it. */
    ChunkedBytes.Stream cut(int from) {
        ChunkedBytes rest = new ChunkedBytes();
        for (int at = from; at < size; at = from + rest.length()) {
            rest.write(pages[at / PAGE], at % PAGE, Math.min(size - at, PAGE - at % PAGE));
        }
        size = from;
        return rest.stream();
    }

    /**
     * Appends the next bytes of what was {@link #cut}. It says what was committed, so it never fails for lack of
     * memory.
     */
    void restore(ChunkedBytes.Stream cut, int length) {
        Objects.checkFromIndexSize(0, length, cut.available());
        grow(length, true);
        for (int end = size + length; size < end; ) {
            size += cut.read(pages[size / PAGE], size % PAGE, Math.min(end - size, PAGE - size % PAGE));
        }
    }

    /** Lets {@code head} write a few bytes, and moves them to an earlier place. */
    void insert(int place, Runnable head) {
        int end = size;
        head.run();
        byte[] written = cut(end).readAllBytes();
        for (int at = end - 1; at >= place; at--) {
            set(at + written.length, get(at));
        }
        size = place;
        raw(written);
        size = end + written.length;
    }

    /** Whether an array begins at this place. */
    boolean isArrayAt(int place) {
        return place + 1 < size && get(place) == '*' && get(place + 1) != '-';
    }

    private byte get(int place) {
        return pages[place / PAGE][place % PAGE];
    }

    private void set(int place, int value) {
        pages[place / PAGE][place % PAGE] = (byte) value;
    }

    /** The reply, without a copy. */
    ByteBuffer[] buffers() {
        ByteBuffer[] buffers = new ByteBuffer[(size + PAGE - 1) / PAGE];
        Arrays.setAll(buffers, page -> ByteBuffer.wrap(pages[page], 0, Math.min(PAGE, size - page * PAGE)));
        return buffers;
    }

    /** Forgets everything, because it was sent or never will be. */
    void clear() {
        if (capacity > SMALL) {
            pages = new byte[][] {new byte[KEPT]};
            capacity = KEPT;
            memory.close();
        }
        size = 0;
    }

    /**
     * Makes room for more bytes.
     *
     * @throws StoreException if the server has no memory for them
     */
    void reserve(int more) {
        grow(more, false);
    }

    private void grow(int more, boolean always) {
        if (capacity - size >= more) {
            return;
        }
        long length = inPages(Math.max((long) size + more, Math.min(PAGE, 2L * capacity)));
        if (length > SMALL && (length > Integer.MAX_VALUE - PAGE || !memory.tryTake(length - memory.held()))) {
            if (!always) {
                boolean later = memory.canEverHold(length);
                throw new StoreException(
                        later ? ErrorCode.BUSY : ErrorCode.TOO_LARGE,
                        "there is not enough memory for such a large answer" + (later ? " now" : "")
                                + ": ask for less at once, for example with SCAN");
            }
            length = inPages((long) size + more + SMALL);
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

    /** A short text such as {@code OK}. */
    RedisReply status(String text) {
        line('+', text);
        return this;
    }

    RedisReply ok() {
        return status("OK");
    }

    /** An error: a code in capital letters, and what is wrong. */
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

    /** A value, or {@link #none} for null. */
    RedisReply value(byte @Nullable [] value) {
        return value == null ? none() : bulk(value);
    }

    /** A long text for people. */
    RedisReply text(String text) {
        if (protocol == 2) {
            return bulk(text);
        }
        byte[] utf8 = ("txt:" + text).getBytes(StandardCharsets.UTF_8);
        line('=', utf8.length);
        raw(utf8);
        return raw(new byte[] {'\r', '\n'});
    }

    /** No value. */
    RedisReply none() {
        return protocol == 2 ? raw(new byte[] {'$', '-', '1', '\r', '\n'}) : raw(new byte[] {'_', '\r', '\n'});
    }

    /** No array. */
    RedisReply noArray() {
        return protocol == 2 ? raw(new byte[] {'*', '-', '1', '\r', '\n'}) : none();
    }

    /** Begins an array; its elements follow. */
    RedisReply array(int count) {
        line('*', count);
        return this;
    }

    /** Begins a set; its elements follow. */
    RedisReply set(int count) {
        line(protocol == 2 ? '*' : '~', count);
        return this;
    }

    /** Begins a map; keys and values follow in turn. */
    RedisReply map(int count) {
        line(protocol == 2 ? '*' : '%', protocol == 2 ? 2L * count : count);
        return this;
    }

    /** Begins a message that the client did not ask for; its elements follow. */
    RedisReply push(int count) {
        line(protocol == 2 ? '*' : '>', count);
        return this;
    }
}
