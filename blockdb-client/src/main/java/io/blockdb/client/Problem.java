package io.blockdb.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An answer with a status of 400 or more, with the fields of RFC 9457 and those that the server adds.
 *
 * @param ours whether a BlockDB server answered; false for a proxy or another program
 * @param error the refusal's name
 * @param reason which rule refused a write; null if the server names none
 * @param currentSequence the newest revision of a failed condition's key; -1 if there is none
 * @param retrySafe whether the server says that the request is safe to repeat; null if it does not say
 * @param erasureSequence -1 if there is none
 */
record Problem(
        int status,
        boolean ours,
        String error,
        String message,
        List<Integer> operations,
        long erasureSequence,
        @Nullable String reason,
        long currentSequence,
        @Nullable Boolean retrySafe,
        @Nullable Duration retryAfter) {
    private static final int EXCERPT_LENGTH = 200;
    /**
     * The reason of a 404 for an unknown route, which usually means a wrong path in the server's address. It does not
     * mean that a key is absent.
     */
    private static final String NO_SUCH_PATH = "NO_SUCH_PATH";

    static Problem of(Answer answer) {
        try {
            Json json = Json.parse(answer.body(), "the problem");
            List<Integer> operations = new ArrayList<>();
            for (Object operation : json.listOrEmpty("operations")) {
                if (operation instanceof Long number) {
                    operations.add(Math.toIntExact(number));
                }
            }
            Long single = json.numberOrNull("operation");
            if (single != null && operations.isEmpty()) {
                operations.add(Math.toIntExact(single));
            }
            if (NO_SUCH_PATH.equals(json.textOrNull("reason"))) {
                return notOurs(answer);
            }
            Long current = json.numberOrNull("current_sequence");
            Long erasure = json.numberOrNull("erasure_sequence");
            return new Problem(
                    answer.status(),
                    true,
                    json.text("error"),
                    json.text("message"),
                    List.copyOf(operations),
                    erasure == null ? -1 : erasure,
                    json.textOrNull("reason"),
                    current == null ? -1 : current,
                    json.flagOrNull("retry_safe"),
                    answer.retryAfter());
        } catch (MalformedAnswerException | ArithmeticException malformed) {
            return notOurs(answer);
        }
    }

    private static Problem notOurs(Answer answer) {
        return new Problem(
                answer.status(),
                false,
                "HTTP",
                "not an answer from BlockDB: " + answer.excerpt(EXCERPT_LENGTH),
                List.of(),
                -1,
                null,
                -1,
                null,
                answer.retryAfter());
    }

    boolean is(String name) {
        return ours && error.equals(name);
    }
}
