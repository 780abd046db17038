package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.db.Revision;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The Redis string commands, such as {@code GET}, {@code SET} and {@code INCR}. */
final class StringCommands {
    private static final byte[] EMPTY = {};

    /** The length in bytes from which {@code INCRBYFLOAT} rejects a number, as Redis does. */
    private static final int DECIMAL_LENGTH_MAX = 5 << 10;

    /** The largest decimal exponent of a number, which matches the range of Redis's {@code long double}. */
    private static final int EXPONENT_MAX = 4_932;

    /** The digits after the decimal point to which {@code INCRBYFLOAT} rounds, as in Redis. */
    private static final int DECIMAL_PLACES = 17;

    private StringCommands() {}

    static List<RedisCommand> all() {
        RedisCommand.Data get = (keys, request, reply) -> reply.value(keys.get(request.at(1)));
        RedisCommand.Data length = (keys, request, reply) -> reply.integer(orEmpty(keys.find(request.at(1))).length);
        return List.of(
                RedisCommand.write("set", -3, StringCommands::set, "Sets the value of a key."),
                RedisCommand.write("setnx", 3, StringCommands::setIfAbsent, "Sets the value of an absent key."),
                RedisCommand.write("setex", 4, setFor(1_000), "Sets a value that expires after some seconds."),
                RedisCommand.write("psetex", 4, setFor(1), "Sets a value that expires after some milliseconds."),
                RedisCommand.write("getset", 3, StringCommands::getAndSet, "Sets a value and returns the old one."),
                RedisCommand.write("getdel", 2, StringCommands::getAndDelete, "Returns a value and deletes the key."),
                RedisCommand.write(
                        "getex", -2, StringCommands::getAndExpire, "Returns a value and sets when it expires."),
                RedisCommand.write("mset", -3, StringCommands::setMany, "Sets the values of several keys.")
                        .keysTo(-1, 2),
                RedisCommand.write("msetnx", -3, StringCommands::setIfAbsent, "Sets several keys if all are absent.")
                        .keysTo(-1, 2),
                RedisCommand.write("incr", 2, add(request -> 1), "Adds one to a number."),
                RedisCommand.write("decr", 2, add(request -> -1), "Subtracts one from a number."),
                RedisCommand.write("incrby", 3, add(request -> request.number(2)), "Adds to a number."),
                RedisCommand.write("decrby", 3, add(StringCommands::negated), "Subtracts from a number."),
                RedisCommand.write("incrbyfloat", 3, StringCommands::addDecimal, "Adds to a number with a fraction."),
                RedisCommand.write("append", 3, StringCommands::append, "Appends to a value."),
                RedisCommand.write("setrange", 4, StringCommands::setRange, "Overwrites a part of a value."),
                RedisCommand.read("get", 2, get, "Returns the value of a key."),
                RedisCommand.read("getrange", 4, StringCommands::getRange, "Returns a part of a value."),
                RedisCommand.read("mget", -2, StringCommands::getMany, "Returns the values of several keys.")
                        .keysTo(-1, 1),
                RedisCommand.read("strlen", 2, length, "Returns the length of a value."));
    }

    private static byte[] orEmpty(@Nullable Revision revision) {
        return Objects.requireNonNullElse(Keyspace.value(revision), EMPTY);
    }

    private static void getMany(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        reply.array(request.size() - 1);
        for (byte[] key : request.from(1)) {
            reply.value(keys.get(key));
        }
    }

    private static void getRange(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        long first = request.number(2);
        long last = request.number(3);
        byte[] value = orEmpty(keys.find(request.at(1)));
        long from = Math.max(0, first < 0 ? value.length + first : first);
        long to = Math.min(value.length - 1L, Math.max(0, last < 0 ? value.length + last : last));
        boolean empty = from > to || (first < 0 && first > last);
        reply.bulk(empty ? EMPTY : Arrays.copyOfRange(value, (int) from, (int) to + 1));
    }

    private static void set(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        SetOptions options = SetOptions.ofSet(request);
        long expiry = options.expiry(request, keys.terms());
        byte[] key = request.at(1);
        Revision before = options.isBlind() ? null : keys.find(key);
        byte[] old = options.get() ? Keyspace.value(before) : null;
        boolean sets = before == null ? !options.ifPresent() : !options.ifAbsent();
        if (sets) {
            keys.put(key, request.at(2), options.withoutTime() ? Keyspace.expiryMillis(before) : expiry);
        }
        if (options.get() || !sets) {
            reply.value(old);
        } else {
            reply.ok();
        }
    }

    private static RedisCommand.Data setFor(long unitMillis) {
        return (keys, request, reply) -> {
            keys.put(
                    request.at(1),
                    request.at(3),
                    SetOptions.expiry(request, 2, unitMillis, keys.terms().received()));
            reply.ok();
        };
    }

    private static void getAndSet(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        reply.value(keys.get(request.at(1)));
        keys.put(request.at(1), request.at(2), -1);
    }

    private static void getAndDelete(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        reply.value(keys.get(request.at(1)));
        keys.delete(request.at(1));
    }

    private static void getAndExpire(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        SetOptions options = SetOptions.ofGet(request);
        Revision revision = keys.find(request.at(1));
        byte[] value = Keyspace.value(revision);
        reply.value(value);
        if (value != null && (options.time() > 0 || (options.withoutTime() && Keyspace.expiryMillis(revision) >= 0))) {
            keys.put(request.at(1), value, options.expiry(request, keys.terms()));
        }
    }

    private static void setMany(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        checkPairs(keys, request);
        putPairs(keys, request);
        reply.ok();
    }

    private static void setIfAbsent(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        checkPairs(keys, request);
        for (int i = 1; i < request.size(); i += 2) {
            if (keys.find(request.at(i)) != null) {
                reply.integer(0);
                return;
            }
        }
        putPairs(keys, request);
        reply.integer(1);
    }

    private static void checkPairs(Keyspace keys, RedisRequest request) {
        if (request.size() % 2 == 0) {
            throw RedisCommand.wrongNumber(request.name());
        }
        for (int i = 1; i < request.size(); i += 2) {
            keys.check(request.at(i), request.at(i + 1).length);
        }
    }

    private static void putPairs(Keyspace keys, RedisRequest request) throws IOException {
        for (int i = 1; i < request.size(); i += 2) {
            keys.put(request.at(i), request.at(i + 1), -1);
        }
    }

    private static long negated(RedisRequest request) {
        long number = request.number(2);
        if (number == Long.MIN_VALUE) {
            throw new CommandException("ERR decrement would overflow");
        }
        return -number;
    }

    private static RedisCommand.Data add(ToLongFunction<RedisRequest> amount) {
        return (keys, request, reply) -> {
            long difference = amount.applyAsLong(request);
            Revision before = keys.find(request.at(1));
            long number = before == null ? 0 : RedisRequest.number(orEmpty(before), CommandException.NOT_AN_INTEGER);
            long sum;
            try {
                sum = Math.addExact(number, difference);
            } catch (ArithmeticException e) {
                throw new CommandException("ERR increment or decrement would overflow");
            }
            keys.put(request.at(1), Long.toString(sum).getBytes(US_ASCII), Keyspace.expiryMillis(before));
            reply.integer(sum);
        };
    }

    /** Implements {@code INCRBYFLOAT} with decimal arithmetic, so that amounts of money stay exact. */
    private static void addDecimal(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        Revision before = keys.find(request.at(1));
        BigDecimal number = before == null ? BigDecimal.ZERO : decimal(orEmpty(before));
        BigDecimal difference = decimal(request.at(2));
        BigDecimal sum = number == null || difference == null ? null : number.add(difference);
        if (sum == null || !isInRange(sum.abs().max(BigDecimal.ONE))) {
            throw new CommandException("ERR increment would produce NaN or Infinity");
        }
        String text = sum.setScale(DECIMAL_PLACES, RoundingMode.HALF_EVEN).toPlainString();
        int end = text.length();
        while (text.charAt(end - 1) == '0') {
            end--;
        }
        byte[] value =
                text.substring(0, text.charAt(end - 1) == '.' ? end - 1 : end).getBytes(US_ASCII);
        keys.put(request.at(1), value, Keyspace.expiryMillis(before));
        reply.bulk(value);
    }

    /** Parses a decimal number. Returns null for infinity, and throws if the text is invalid or out of range. */
    private static @Nullable BigDecimal decimal(byte[] bytes) {
        String text = bytes.length < DECIMAL_LENGTH_MAX ? new String(bytes, ISO_8859_1) : "";
        try {
            BigDecimal number = new BigDecimal(text);
            if (number.signum() == 0 || isInRange(number)) {
                return number.signum() == 0 ? BigDecimal.ZERO : number;
            }
        } catch (NumberFormatException e) {
            if (text.matches("(?i)[+-]?inf(inity)?")) {
                return null;
            }
        }
        throw new CommandException("ERR value is not a valid float");
    }

    private static boolean isInRange(BigDecimal number) {
        return Math.abs((long) number.precision() - number.scale()) <= EXPONENT_MAX;
    }

    private static void append(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        Revision before = keys.find(request.at(1));
        int length = orEmpty(before).length;
        boolean changes = before == null || request.at(2).length > 0;
        reply.integer(changes ? overwrite(keys, request.at(1), before, length, request.at(2)) : length);
    }

    private static void setRange(Keyspace keys, RedisRequest request, RedisReply reply) throws IOException {
        long offset = request.number(2);
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        Revision before = keys.find(request.at(1));
        byte[] part = request.at(3);
        if (part.length > 0 && offset > keys.terms().valueMax() - part.length) {
            throw new CommandException("ERR string exceeds maximum allowed size of "
                    + keys.terms().valueMax() + " bytes (limits.value_size)");
        }
        reply.integer(
                part.length == 0 ? orEmpty(before).length : overwrite(keys, request.at(1), before, (int) offset, part));
    }

    /**
     * Writes {@code part} into the key's value at {@code offset}, and returns the new length. The value is padded with
     * zero bytes as needed, and keeps its expiry time.
     */
    private static int overwrite(Keyspace keys, byte[] key, @Nullable Revision before, int offset, byte[] part)
            throws IOException {
        byte[] old = orEmpty(before);
        int length = Math.max(old.length, offset + part.length);
        keys.check(key, length);
        byte[] value = Arrays.copyOf(old, length);
        System.arraycopy(part, 0, value, offset, part.length);
        keys.put(key, value, Keyspace.expiryMillis(before));
        return length;
    }
}
