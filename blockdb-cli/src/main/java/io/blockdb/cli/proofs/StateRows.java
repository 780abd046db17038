package io.blockdb.cli.proofs;

import static io.blockdb.cli.proofs.CheckReceiptCommand.exactly;

import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StateQuestion;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.TimeToLive;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The answer of a proof of state, as rows and in words.
 *
 * <p>Threading: one thread.
 */
public final class StateRows {
    /** The columns of {@link #cells}. */
    public static final List<Column> COLUMNS = List.of(
            Column.bytes("key", "KEY"),
            Column.number("sequence_number", "SEQUENCE"),
            Column.number("height", "HEIGHT"),
            Column.text("state", "STATE"),
            Column.text("table", ""),
            Column.time("expires_at", ""),
            Column.text("author", ""),
            Column.bytes("value", "VALUE"));

    private final StateQuestion question;
    private final long now;
    private long count;
    private long withoutValue;
    private @Nullable ProvedRevision last;

    /** Takes the revisions of an answer. */
    @FunctionalInterface
    public interface Visitor {
        void visit(ProvedRevision revision) throws IOException;
    }

    StateRows(StateQuestion question, CliSession session) {
        this.question = question;
        this.now = TimeToLive.expiry(session.clock(), 0);
    }

    /**
     * The number of blocks of a shard that an option names, or -1 if it names none.
     *
     * @param heights one height, one for each shard, or none
     */
    static long blocks(String option, List<Long> heights, StateQuestion question, long shard, long shards) {
        if (heights.isEmpty()) {
            return -1;
        }
        boolean one = question.isAboutOneKey();
        if (one ? heights.size() > 1 && shard >= heights.size() : heights.size() != shards) {
            throw new UsageException(
                    option + " needs one height for each shard, with dots between them, and has " + heights.size());
        }
        return heights.get(heights.size() == 1 ? 0 : (int) shard) + 1;
    }

    /** Hands on the revisions of a page. Only a history shows deleted and expired ones. */
    void add(ProvedState page, Visitor visitor) throws IOException {
        for (ProvedRevision revision : page.revisions()) {
            last = revision;
            if (question.kind() == StateQuestion.Kind.HISTORY || revision.existsAt(now)) {
                count++;
                withoutValue += revision.value() == null && !revision.deletion() ? 1 : 0;
                visitor.visit(revision);
            }
        }
    }

    /** The number of revisions that were handed on. */
    public long count() {
        return count;
    }

    /** The row of a revision. */
    public @Nullable Object[] cells(ProvedRevision revision) {
        return new @Nullable Object[] {
            revision.key(),
            revision.sequence(),
            revision.height(),
            state(revision),
            question.table().toString(),
            revision.expiresAt() == 0 ? null : revision.expiresAt(),
            revision.author().isEmpty() ? null : revision.author(),
            revision.value()
        };
    }

    private String state(ProvedRevision revision) {
        if (!revision.existsAt(now)) {
            return revision.deletion() ? "deleted" : "expired";
        }
        return revision.value() == null ? "no value" : "present";
    }

    /** @param ends the last page of each ledger */
    String sentence(List<ProvedState> ends) {
        String where = " in table " + Text.printable(question.table().toString()) + " " + when(ends);
        String key = exactly(question.key());
        ProvedRevision newest = last;
        return switch (question.kind()) {
            case KEY ->
                count > 0
                        ? "This is the newest revision of " + key + where
                        : "There is no key " + key + where + ": "
                                + (newest == null
                                        ? "it was never written"
                                        : newest.deletion()
                                                ? "it was deleted in block " + CountFormat.format(newest.height())
                                                : "it has expired, by this machine's clock");
            case HISTORY -> all("revision") + " of " + key + where;
            case PREFIX ->
                all("key")
                        + (key.isEmpty() ? "" : (count > 1 ? " that begin with " : " that begins with ") + key)
                        + where;
            case RANGE -> {
                byte[] end = question.end();
                yield all("key")
                        + (key.isEmpty() ? "" : " from " + key)
                        + (end == null ? "" : (key.isEmpty() ? " before " : " to before ") + exactly(end))
                        + where;
            }
        };
    }

    private String all(String noun) {
        return count == 0
                ? "There is no " + noun
                : count == 1 ? "This is the only " + noun : "These are all " + CountFormat.format(count, noun);
    }

    private static String when(List<ProvedState> ends) {
        ProvedState first = ends.get(0);
        if (ends.size() > 1) {
            return ends.stream()
                    .map(end -> Long.toString(end.at() - 1))
                    .collect(Collectors.joining(".", "after blocks ", " of its " + ends.size() + " shards"));
        }
        return "after block " + CountFormat.format(first.at() - 1)
                + (first.root().shards() > 1 ? " of shard " + first.root().shard() : "");
    }

    /** One line on what the proof leaves open. */
    String notProved(List<ProvedState> ends) {
        return "Not proved: what later blocks have"
                + (ends.size() > 1 ? ", that these blocks are one moment" : "")
                + (withoutValue == 0
                        ? ""
                        : ", why " + CountFormat.format(withoutValue, "value") + (withoutValue == 1 ? " is" : " are")
                                + " missing (erased or withheld)")
                + ", and that the signers' root is true, which 'verify' checks.";
    }
}
