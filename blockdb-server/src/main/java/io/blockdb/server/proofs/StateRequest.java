package io.blockdb.server.proofs;

import io.blockdb.base.TableName;
import io.blockdb.proof.StateQuestion;
import org.jspecify.annotations.Nullable;

/**
 * A request for a state proof: the wire form of a {@link StateQuestion}, with the server's own parameters. Cluster
 * members send this record to each other.
 *
 * @param kind whether to prove a key, a history, a prefix or a range
 * @param table the queried table
 * @param key the key, the prefix, or the start of the range
 * @param end the end of the range; null if there is none
 * @param cursor where the page begins; null for the first page
 * @param at the block count of the snapshot to prove; -1 if none is specified
 * @param atLeast the minimum number of blocks that the result must reflect; 0 for the current state
 * @param limit the maximum page size
 * @param cosigned whether a majority of the members must confirm the table root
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
    /** The default page size of a state proof. */
    public static final int USUAL_LIMIT = 100;

    /** Converts a state query to its wire form. */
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
