package io.blockdb.testing.lies;

import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A server that nobody writes to, whose answers are fetched once. A read may still add a block, such as one with a root of
 * state. Then all older answers are dropped, because a client would refuse a lie that is made from them merely for its age.
 */
public final class AnswerCache implements Responder {
    private final Responder server;
    private final Map<String, String> asAdmin;
    private final Map<List<String>, Reply> answers = new HashMap<>();
    private String checkpoints = "";

    /** @param asAdmin the headers with which it may ask for the checkpoints */
    public AnswerCache(Responder server, Map<String, String> asAdmin) {
        this.server = server;
        this.asAdmin = asAdmin;
    }

    @Override
    public synchronized Reply answer(Request request) throws IOException {
        if (!request.isGet() || request.target().matches("/api/v1/tx/[^/]*")) {
            return server.answer(request);
        }
        List<String> question = List.of(
                request.target(),
                request.headers().getOrDefault("accept", ""),
                request.headers().getOrDefault("authorization", ""));
        Reply reply = answers.get(question);
        if (reply != null) {
            return reply;
        }
        reply = server.answer(request);
        if (reply.status() < 500 && (reply.status() >= 400 || !hasGrown())) {
            answers.put(question, reply);
        }
        return reply;
    }

    /** Drops the answers if the ledger has grown. Call it after others may have written. */
    public synchronized boolean hasGrown() throws IOException {
        String before = checkpoints;
        checkpoints = server.answer(new Request("GET", "/api/v1/ledger/checkpoints", asAdmin, ""))
                .body();
        if (checkpoints.equals(before)) {
            return false;
        }
        answers.clear();
        return true;
    }
}
