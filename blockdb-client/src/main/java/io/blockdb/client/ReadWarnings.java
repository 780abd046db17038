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
 * Reports the warnings of historical reads, about expired records and recording gaps, to the application's listener.
 * The reads' result types have no field for them.
 *
 * <p>Thread-safe.
 */
record ReadWarnings(ClientCallExecutor runner, Consumer<String> listener) {
    private static final int REMEMBERED_MAX = 1_000;

    /**
     * Returns the default listener, which logs each distinct warning once. Otherwise one old recording gap would be
     * logged with every history read.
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
     * Wraps a call so that the warnings in its response are reported to the listener.
     *
     * @param table the table to name in the warnings; null if the call covers all tables
     * @param expected whether the response can have warnings. Reads of the present and later pages have none
     */
    <T> ApiCall<T> of(@Nullable TableName table, boolean expected, ApiCall<T> call) {
        return expected ? call.withNotes(notes -> notes.all().forEach(sentence -> report(table, sentence))) : call;
    }

    /**
     * Makes a verified or proved read report its warnings, and returns it. The read detects expired records itself, and
     * recording gaps are requested after its first fetch.
     */
    CheckedRead of(CheckedRead read, StateQuestion question, AsOf asOf) {
        TableName table = question.table();
        read.onExpiredSince(asOf, sentence -> report(table, sentence));
        if (asOf.time() != null || question.wantsEveryRevision()) {
            ReadPoint to = question.isAboutOneKey() ? asOf.point().only(table, question.key()) : asOf.point();
            read.afterFirstFetch(() -> reportBreaks(table, null, to));
        }
        return read;
    }

    /**
     * Requests and reports the recording gaps of a period, which proofs do not contain. If the request fails, that is
     * reported as a warning and does not fail the read.
     */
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
            // If propagated, this exception could be taken for a malformed response, and cause a retry.
            log().log(System.Logger.Level.ERROR, "The listener of onWarning failed on: " + warning, e);
        }
    }
}
