package io.blockdb.bench.load;

import java.nio.ByteBuffer;

/** {@code SET} and {@code GET} in the Redis protocol. */
final class RespExchange implements Exchange {
    private final RequestTemplate template = new RequestTemplate();

    RespExchange(Work work) {
        template.text(work.reads() ? "*2\r\n$3\r\nGET\r\n" : "*3\r\n$3\r\nSET\r\n")
                .text("$" + Entries.KEY_BYTES + "\r\n")
                .key()
                .text("\r\n");
        if (!work.reads()) {
            template.text("$" + Entries.VALUE_BYTES + "\r\n").value().text("\r\n");
        }
    }

    @Override
    public void request(ByteBuffer out, Entries entries) {
        template.write(out, entries);
    }

    @Override
    public Answer take(ByteBuffer in, ByteBuffer out) {
        int begin = in.position();
        int end = begin;
        while (end < in.limit() && in.get(end) != '\n') {
            end++;
        }
        if (end == in.limit()) {
            return Answer.INCOMPLETE;
        }
        // An absent key is answered with $-1.
        boolean value = in.get(begin) == '$' && in.get(begin + 1) != '-';
        end += value ? 1 + Entries.VALUE_BYTES + 2 : 1;
        if (end > in.limit()) {
            return Answer.INCOMPLETE;
        }
        in.position(end);
        return value || in.get(begin) == '+' ? Answer.OK : Answer.REFUSED;
    }
}
