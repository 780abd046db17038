package io.blockdb.server.redis;

import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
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

    private final MemoryBudget.Account memory;
    private byte[] bytes = new byte[KEPT];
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
    byte[] cut(int from) {
        byte[] rest = Arrays.copyOfRange(bytes, from, size);
        size = from;
        return rest;
    }

    /** Appends a part of what was {@link #cut}. It says what was committed, so it never fails for lack of memory. */
    void restore(byte[] cut, int from, int to) {
        grow(to - from, true);
        System.arraycopy(cut, from, bytes, size, to - from);
        size += to - from;
    }

    /** Lets {@code head} write a few bytes, and moves them to an earlier place. */
    void insert(int place, Runnable head) {
        int end = size;
        head.run();
        byte[] written = Arrays.copyOfRange(bytes, end, size);
        System.arraycopy(bytes, place, bytes, place + written.length, end - place);
        System.arraycopy(written, 0, bytes, place, written.length);
    }

    /** Whether an array begins at this place. */
    boolean isArrayAt(int place) {
        return place + 1 < size && bytes[place] == '*' && bytes[place + 1] != '-';
    }

    /** The array whose first {@link #size} bytes are the reply. */
    byte[] array() {
        return bytes;
    }

    /** Forgets everything, because it was sent or never will be. */
    void clear() {
        if (bytes.length > SMALL) {
            bytes = new byte[KEPT];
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
        if (bytes.length - size >= more) {
            return;
        }
        long length = Math.max((long) size + more, 2L * bytes.length);
        if (length > SMALL && (length > Integer.MAX_VALUE - 8 || !memory.tryTake(length - memory.held()))) {
            if (!always) {
                boolean later = memory.canEverHold(length);
                throw new StoreException(
                        later ? ErrorCode.BUSY : ErrorCode.TOO_LARGE,
                        "there is not enough memory for such a large answer" + (later ? " now" : "")
                                + ": ask for less at once, for example with SCAN");
            }
            length = (long) size + more + SMALL;
        }
        bytes = Arrays.copyOf(bytes, (int) length);
    }

    private RedisReply raw(byte[] encoded) {
        reserve(encoded.length);
        System.arraycopy(encoded, 0, bytes, size, encoded.length);
        size += encoded.length;
        return this;
    }

    private void line(char type, String text) {
        reserve(text.length() + 3);
        bytes[size++] = (byte) type;
        for (int i = 0; i < text.length(); i++) {
            bytes[size++] = (byte) text.charAt(i);
        }
        bytes[size++] = '\r';
        bytes[size++] = '\n';
    }

    private void line(char type, long number) {
        if (number >= 0 && number < 10) {
            reserve(4);
            bytes[size++] = (byte) type;
            bytes[size++] = (byte) ('0' + number);
            bytes[size++] = '\r';
            bytes[size++] = '\n';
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
        System.arraycopy(value, 0, bytes, size, value.length);
        size += value.length;
        bytes[size++] = '\r';
        bytes[size++] = '\n';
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
