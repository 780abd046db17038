package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.trust.CheckedRead;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.ReadPoint;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the warnings of historical reads to the program, whose results have no place for them.
 *
 * <p>Threading: any thread.
 */
record ReadWarnings(ClientCallExecutor runner, Consumer<String> listener) {
    private static final int REMEMBERED_MAX = 1_000;

    /**
     * The default listener. It skips repetitions, because one old break would otherwise be logged with every history.
     */
    static Consumer<String> toLog() {
        Set<String> logged = ConcurrentHashMap.newKeySet();
        return warning -> {
            if (logged.size() >= REMEMBERED_MAX) {
                logged.clear();
            }
            if (logged.add(warning)) {
                log().log(System.Logger.Level.WARNING, warning);
            }
        };
    }

    private static System.Logger log() {
        return System.getLogger("io.blockdb.client");
    }

    /**
     * Reports what the server sends beside the answer to a call.
     *
     * @param table null for all tables
     * @param expected false for the present and for later pages, which have no warnings
     */
    <T> ApiCall<T> of(@Nullable TableName table, boolean expected, ApiCall<T> call) {
        return expected ? call.withNotes(notes -> notes.all().forEach(sentence -> report(table, sentence))) : call;
    }

    /** Reports the warnings of a verified or proved read, which sees for itself what has expired. */
    CheckedRead of(CheckedRead read, StateQuestion question, AsOf asOf) {
        TableName table = question.table();
        read.onExpiredSince(asOf, sentence -> report(table, sentence));
        if (asOf.time() != null || question.wantsEveryRevision()) {
            ReadPoint to = question.isAboutOneKey() ? asOf.point().only(table, question.key()) : asOf.point();
            read.afterFirstFetch(() -> reportBreaks(table, null, to));
        }
        return read;
    }

    /** A proof has no breaks, so they need a request. Its failure becomes a warning, and does not cost the answer. */
    void reportBreaks(TableName table, @Nullable AsOf from, ReadPoint to) {
        try {
            runner.call(DiffCalls.breaks(table, from == null ? null : from.point(), to)
                            .orEmptyIf(ApiProblem::isUnknownRoute))
                    .orElse(List.of())
                    .forEach(sentence -> report(table, sentence));
        } catch (BlockDbClientException e) {
            report(table, "Changes may be missing: recording gaps cannot be read (" + e.getMessage() + ").");
        }
    }

    private void report(@Nullable TableName table, String sentence) {
        String warning = (table == null ? "" : "Table " + table + ": ")
                + sentence.replace("since_expired", "withSinceExpired()");
        try {
            listener.accept(warning);
        } catch (RuntimeException e) {
            // It would pass for a malformed answer, and the request would be repeated.
            log().log(System.Logger.Level.ERROR, "The listener of onWarning failed on: " + warning, e);
        }
    }
}
