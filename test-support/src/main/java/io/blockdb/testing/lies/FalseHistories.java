package io.blockdb.testing.lies;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.testing.lies.Lie.Kind;
import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The lies of somebody who has the key. A write of the client is dropped or moved, or another one is added, and the real
 * server signs that history. So each hash and each signature is right.
 */
final class FalseHistories {
    private final Responder server;
    private final List<Lie> lies = new ArrayList<>();

    private FalseHistories(Responder server) {
        this.server = server;
    }

    static List<Lie> of(List<RoundTrip> recorded, Responder server) {
        FalseHistories histories = new FalseHistories(server);
        List<RoundTrip> writes = recorded.stream()
                .filter(each -> isInTransaction(each.request()))
                .toList();
        for (int i = 0; i < writes.size(); i++) {
            histories.dropOrMove("write " + (i + 1), writes.get(i));
        }
        if (recorded.stream().anyMatch(each -> isInTransaction(each.request()) || isBatch(each.request()))) {
            histories.add("and shown", UnaryOperator.identity());
            histories.add("and hidden", FalseHistories::withoutFirstEntry);
            histories.add("and hidden with the start", body -> withoutStart(withoutFirstEntry(body)));
        }
        return histories.lies;
    }

    private static boolean isInTransaction(Request request) {
        return request.target().matches("/api/v1/tx/[^/]+/(put|delete)(\\?.*)?");
    }

    private static boolean isBatch(Request request) {
        return request.target().matches("/api/v1/batch(\\?.*)?");
    }

    private void lie(String name, Supplier<Responder> teller) {
        lies.add(new Lie(Kind.HISTORY, "the ledger has " + name, teller));
    }

    private void dropOrMove(String name, RoundTrip write) {
        String key = member(write.request().body(), "/key").text();
        Predicate<Request> same = request -> isInTransaction(request)
                && request.body().equals(write.request().body());
        lie(name + " dropped", () -> request -> same.test(request) ? write.reply() : server.answer(request));
        lie(
                "all writes of the key of " + name + " dropped",
                () -> request -> isInTransaction(request) && request.body().contains(key)
                        ? write.reply()
                        : server.answer(request));
        lie(name + " moved before its transaction", () -> request -> {
            if (!same.test(request)) {
                return server.answer(request);
            }
            server.answer(request.withTarget(request.target().replaceFirst("/tx/[^/]+", "")));
            return write.reply();
        });
        lie(name + " moved to the end of its transaction", () -> {
            AtomicReference<Request> held = new AtomicReference<>();
            return request -> {
                if (same.test(request)) {
                    held.set(request);
                    return write.reply();
                }
                if (request.target().contains("/commit") && held.get() != null) {
                    server.answer(held.getAndSet(null));
                }
                return server.answer(request);
            };
        });
    }

    /** Adds a write before all others. */
    private void add(String name, UnaryOperator<String> evidence) {
        lie("a foreign write added " + name, () -> request -> {
            Reply reply = server.answer(withForeignWrite(request));
            return reply.body().contains("\"written\":{") ? reply.withBody(evidence.apply(reply.body())) : reply;
        });
    }

    private Request withForeignWrite(Request request) throws IOException {
        if (isInTransaction(request) && request.target().contains("/put")) {
            server.answer(request.withBody(foreign(request.body())));
        } else if (isBatch(request)) {
            JsonText first = member(request.body(), "/operations/0");
            return request.withBody(first.replacedBy(foreign(first.text()) + "," + first.text()));
        }
        return request;
    }

    private static String foreign(String put) {
        return member(put, "/key").replacedBy(quoted(LieGenerator.FOREIGN_KEY.getBytes(UTF_8)));
    }

    // ---- Evidence that lacks its first entry, and still leads to the root of its block

    private static String withoutFirstEntry(String body) {
        String part = "/written/parts/0";
        List<JsonText> entries = member(body, part + "/entries").children();
        long first = Long.parseLong(member(body, part + "/outcome/entry_index").text()) - entries.size();
        List<byte[]> path = new ArrayList<>();
        member(body, part + "/path").children().forEach(hash -> path.add(bytes(hash)));
        // The hidden leaf joins the subtrees to its left, as a carry runs through a binary number.
        int at = Long.bitCount(first);
        byte[] hash = sha256(0, bytes(entries.get(0)), new byte[0]);
        for (long index = first; index % 2 == 1; index /= 2) {
            hash = sha256(1, path.remove(--at), hash);
        }
        path.add(at, hash);
        String written = path.stream().map(FalseHistories::quoted).toList().toString();
        String changed = member(body, part + "/path").replacedBy(written);
        Consumer<List<JsonText>> withoutFirst = all -> all.remove(0);
        changed = member(changed, part + "/entries").withChildren(withoutFirst);
        return member(changed, "/written/salts").withChildren(withoutFirst);
    }

    private static String withoutStart(String body) {
        return member(body, "/written")
                .withChildren(all -> all.removeIf(each -> each.name().equals("start")));
    }

    private static JsonText member(String json, String path) {
        return Objects.requireNonNull(JsonText.of(json).at(path), path);
    }

    private static byte[] bytes(JsonText base64) {
        return Base64.getDecoder().decode(base64.text().replace("\"", ""));
    }

    private static String quoted(byte[] bytes) {
        return '"' + Base64.getEncoder().encodeToString(bytes) + '"';
    }

    private static byte[] sha256(int tag, byte[] left, byte[] right) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update((byte) tag);
            digest.update(left);
            return digest.digest(right);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
