package io.blockdb.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Requests to BlockDB: JSON over HTTP/1.1. */
final class HttpExchange implements Exchange {
    private static final byte[] LENGTH = "content-length:".getBytes(StandardCharsets.US_ASCII);
    /** Where the status code is in {@code HTTP/1.1 200 OK}. */
    private static final int STATUS_AT = 9;

    private static final int LOWER_CASE = 0x20;

    private final RequestTemplate template;

    HttpExchange(Work work) {
        this.template = switch (work) {
            case PUT -> post("/api/v1/put", put(new RequestTemplate(), 1));
            case BATCH, MEGABYTE -> {
                RequestTemplate body = new RequestTemplate().text("{\"operations\":[");
                for (int i = 0; i < work.entries(); i++) {
                    put(body.text(i == 0 ? "" : ","), work == Work.BATCH ? 1 : 100);
                }
                yield post("/api/v1/batch", body.text("]}"));
            }
            case TRANSACTION -> {
                RequestTemplate body = new RequestTemplate().text("{\"operations\":[");
                for (int i = 0; i < work.entries(); i++) {
                    body.text((i == 0 ? "" : ",") + "{\"if_absent\":true,\"key\":\"")
                            .key()
                            .text("\",\"value\":\"")
                            .value()
                            .text("\"}");
                }
                yield post("/api/v1/batch", body.text("]}"));
            }
            case GET_LINEARIZABLE -> get("linearizable");
            case GET_EVENTUAL -> get("eventual");
        };
    }

    private static RequestTemplate put(RequestTemplate body, int valuesInOne) {
        body.text("{\"key\":\"").key().text("\",\"value\":\"");
        for (int i = 0; i < valuesInOne; i++) {
            body.value();
        }
        return body.text("\"}");
    }

    private static RequestTemplate post(String path, RequestTemplate body) {
        return new RequestTemplate()
                .text("POST " + path + " HTTP/1.1\r\nHost: bench\r\nContent-Type: application/json\r\nContent-Length: "
                        + body.length() + "\r\n\r\n")
                .add(body);
    }

    private static RequestTemplate get(String consistency) {
        return new RequestTemplate()
                .text("GET /api/v1/get/")
                .key()
                .text("?consistency=" + consistency + " HTTP/1.1\r\nHost: bench\r\n\r\n");
    }

    @Override
    public void request(ByteBuffer out, Entries entries) {
        template.write(out, entries);
    }

    @Override
    public Answer take(ByteBuffer in, ByteBuffer out) throws IOException {
        int begin = in.position();
        int length = -1;
        for (int at = begin; at < in.limit() - 2; at++) {
            if (in.get(at) != '\n') {
                continue;
            }
            if (in.get(at + 1) == '\r') {
                if (length < 0) {
                    throw new IOException("an answer without Content-Length");
                }
                int end = at + 3 + length;
                if (end > in.limit()) {
                    return Answer.INCOMPLETE;
                }
                in.position(end);
                return in.get(begin + STATUS_AT) == '2' ? Answer.OK : Answer.REFUSED;
            }
            if (isLength(in, at + 1)) {
                length = number(in, at + 1 + LENGTH.length);
            }
        }
        return Answer.INCOMPLETE;
    }

    private static boolean isLength(ByteBuffer in, int at) {
        if (at + LENGTH.length > in.limit()) {
            return false;
        }
        for (int i = 0; i < LENGTH.length; i++) {
            if ((in.get(at + i) | LOWER_CASE) != (LENGTH[i] | LOWER_CASE)) {
                return false;
            }
        }
        return true;
    }

    private static int number(ByteBuffer in, int from) {
        int number = 0;
        for (int at = from; at < in.limit() && in.get(at) != '\r'; at++) {
            if (in.get(at) != ' ') {
                number = number * 10 + in.get(at) - '0';
            }
        }
        return number;
    }
}
