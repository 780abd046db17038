package io.blockdb.server.proofs;

import io.blockdb.base.TableName;
import io.blockdb.proof.StateQuestion;
import org.jspecify.annotations.Nullable;

/**
 * A {@link StateQuestion} as members send it to each other, with what the server needs besides.
 *
 * @param kind what is asked
 * @param table the table
 * @param key the key, the prefix, or the start of the range
 * @param end the end of the range, or null
 * @param cursor where the page begins, or null
 * @param at a number of blocks, or -1
 * @param atLeast the fewest blocks that will do, or 0 for the present
 * @param limit of the page
 * @param cosigned whether a majority of the members must confirm the root
 */
public record StateRequest(
        StateQuestion.Kind kind,
        TableName table,
        byte[] key,
        byte @Nullable [] end,
        byte @Nullable [] cursor,
        long at,
        long atLeast,
        int limit,
        boolean cosigned) {
    /** The limit if a client names none. */
    public static final int USUAL_LIMIT = 100;

    /** The request for a question. */
    public static StateRequest of(StateQuestion question, int limit, boolean cosigned) {
        return new StateRequest(
                question.kind(),
                question.table(),
                question.key(),
                question.end(),
                question.cursor(),
                question.at().orElse(-1),
                question.atLeast(),
                limit,
                cosigned);
    }

    StateQuestion question() {
        StateQuestion question = switch (kind) {
            case KEY -> StateQuestion.key(table, key);
            case HISTORY -> StateQuestion.history(table, key);
            case PREFIX -> StateQuestion.prefix(table, key);
            case RANGE -> StateQuestion.range(table, key, end);
        };
        question = at < 0 ? question : question.at(at);
        return (cursor == null ? question : question.from(cursor)).atLeast(atLeast);
    }
}
