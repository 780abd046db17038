package io.blockdb.system.conformance;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Puts a question to one verifier, as a user of it would, and reports the outcome. It judges nothing. */
interface Driver extends AutoCloseable {
    /**
     * One call.
     *
     * @param keys the verifier keys that the user names
     * @param checkpoints the notes that the client remembers, in the order of the shards
     * @param again whether the client of the previous task makes the call, with all that it has remembered and cached
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Task(
            String url, String token, List<String> keys, List<String> checkpoints, Question question, boolean again) {
        Task after(CallOutcome previous) {
            return new Task(url, token, keys, previous.checkpoints(), question, true);
        }
    }

    /**
     * @param call get, scan, history, diff, sum, put, batch or transaction
     * @param key for a scan, a diff or a sum, the prefix
     * @param at a height, a cut, a time or a date; null for the present. A diff lists what was written since
     * @param view further parameters of the console's address, such as a filter
     * @param via a way to ask that only some clients have: age, getVerified, find or transaction; else null
     * @param writes those of a write. Before a read, the same client or session puts them without a proof
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Question(
            String call,
            boolean proved,
            String table,
            String key,
            String at,
            String view,
            String via,
            List<Write> writes) {
        static Question read(String call, boolean proved, String table, String key, String at) {
            return new Question(call, proved, table, key, at, null, null, List.of());
        }

        boolean isList() {
            return call.equals("scan") || call.equals("history") || isADiff();
        }

        boolean isADiff() {
            return call.equals("diff");
        }

        boolean isWrite() {
            return List.of("put", "batch", "transaction").contains(call);
        }

        boolean isAtATime() {
            return at != null && at.contains("T");
        }

        boolean isAtADate() {
            return at != null && at.matches("\\d+-\\d+-\\d+");
        }
    }

    /**
     * @param value null deletes the key
     * @param seconds the lifetime; 0 for none
     */
    record Write(String key, String value, int seconds) {}

    /** How a call has ended. */
    enum End {
        /** With the rows of a read, or the places of a write. No row means that the key is absent. */
        ANSWER,
        /** The verifier says that the evidence is wrong, missing or stale. */
        ALARM,
        /** The verifier says that nothing was written. */
        NOT_WRITTEN,
        /** With any other error that the verifier documents. */
        ERROR,
        /** With something that it does not document. */
        CRASH
    }

    /**
     * @param value the value, or one of the words deleted, erased and withheld
     * @param facts all else that the verifier vouches for, beginning with sequence and height if it gives these
     */
    record Row(String key, String value, String facts) {
        /** Such as {@code acme/1=100}. */
        String brief() {
            return key + "=" + value.replaceFirst("^\\{\"amount\":(\\d+)[,}].*", "$1");
        }
    }

    /**
     * @param rows also those that the verifier has handed out before it failed
     * @param unproved what the verdict calls unproved. The words of {@link JavaDriver#WORDS} count
     * @param checkpoints the notes that the client remembers afterwards
     * @param exit of the command line; else null
     */
    record CallOutcome(
            End end,
            List<Row> rows,
            @JsonSetter(nulls = Nulls.AS_EMPTY) Set<String> unproved,
            List<String> checkpoints,
            Integer exit,
            String message) {
        /** As a scenario gives the true outcome. */
        String brief() {
            return end != End.ANSWER
                    ? end.name()
                    : rows.isEmpty() ? "absent" : rows.stream().map(Row::brief).collect(Collectors.joining(" "));
        }
    }

    /** Whether this verifier offers such a call. */
    boolean offers(Scenario scenario);

    CallOutcome run(Task task) throws Exception;

    @Override
    default void close() throws IOException {}
}
