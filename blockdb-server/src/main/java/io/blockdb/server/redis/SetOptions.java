package io.blockdb.server.redis;

/**
 * The parsed options of {@code SET} and {@code GETEX}.
 *
 * @param ifAbsent whether to set the key only if it is absent ({@code NX})
 * @param ifPresent whether to set the key only if it exists ({@code XX})
 * @param get whether to return the old value ({@code GET})
 * @param withoutTime whether {@code KEEPTTL} or {@code PERSIST} was given instead of an expiry time
 * @param time the index in the request of the expiry option, such as {@code EX}, or 0 if there is none
 */
record SetOptions(boolean ifAbsent, boolean ifPresent, boolean get, boolean withoutTime, int time) {
    private static final SetOptions NONE = new SetOptions(false, false, false, false, 0);

    /** Returns whether a {@code SET} with these options can write without reading the key first. */
    boolean isBlind() {
        return !(ifAbsent || ifPresent || get || withoutTime);
    }

    /**
     * Returns whether a {@code SET} request has no options other than {@code EX} and {@code PX}, so that it can write
     * without reading. The options are not validated.
     */
    static boolean isBlind(RedisRequest request) {
        for (int i = 3; i < request.size(); i += 2) {
            if (unit(request, i) == 0 || request.at(i).length != 2) {
                return false;
            }
        }
        return true;
    }

    static SetOptions ofSet(RedisRequest request) {
        return request.size() == 3 ? NONE : parse(request, 3, "KEEPTTL");
    }

    static SetOptions ofGet(RedisRequest request) {
        SetOptions options = parse(request, 2, "PERSIST");
        if (options.ifAbsent || options.ifPresent || options.get) {
            throw CommandException.syntax();
        }
        return options;
    }

    private static SetOptions parse(RedisRequest request, int from, String noTime) {
        boolean nx = false;
        boolean xx = false;
        boolean get = false;
        boolean without = false;
        int time = 0;
        for (int i = from; i < request.size(); i++) {
            boolean more = i + 1 < request.size();
            if (request.is(i, "NX") && !xx) {
                nx = true;
            } else if (request.is(i, "XX") && !nx) {
                xx = true;
            } else if (request.is(i, "GET")) {
                get = true;
            } else if (request.is(i, noTime) && time == 0) {
                without = true;
            } else if (unit(request, i) > 0 && more && !without && (time == 0 || request.is(i, request.latin(time)))) {
                time = i++;
            } else {
                throw CommandException.syntax();
            }
        }
        return new SetOptions(nx, xx, get, without, time);
    }

    private static long unit(RedisRequest request, int index) {
        if (request.is(index, "EX") || request.is(index, "EXAT")) {
            return 1_000;
        }
        return request.is(index, "PX") || request.is(index, "PXAT") ? 1 : 0;
    }

    /** Returns the requested expiry time in milliseconds since the Unix epoch, or -1 if the request gives none. */
    long expiry(RedisRequest request, Keyspace.CommandContext context) {
        boolean absolute = request.at(time).length == 4;
        return time == 0 ? -1 : expiry(request, time + 1, unit(request, time), absolute ? 0 : context.received());
    }

    /**
     * Parses the word at {@code index} as a positive number of units, and returns the time that many units after
     * {@code from}. Both times are in milliseconds since the Unix epoch.
     */
    static long expiry(RedisRequest request, int index, long unitMillis, long from) {
        long number = request.number(index);
        if (number <= 0 || number > (Long.MAX_VALUE - from) / unitMillis) {
            throw new CommandException("ERR invalid expire time in '" + request.name() + "' command");
        }
        return from + number * unitMillis;
    }
}
