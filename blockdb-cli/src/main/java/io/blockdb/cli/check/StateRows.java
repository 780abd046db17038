package io.blockdb.cli.check;

import static io.blockdb.cli.check.CheckReceiptCommand.exactly;

import io.blockdb.cli.output.Column;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Formats the result of a state proof or a verified read as table rows and as verdict sentences.
 *
 * <p>Threading: not thread-safe.
 */
public final class StateRows {
    /** The output columns, in the order of the values that {@link #cells} returns. */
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
    private final long nowMicros;
    private final boolean erasuresChecked;
    private long count;
    private long withoutValue;
    private @Nullable ProvedRevision last;

    /** Receives each revision that belongs in the output. */
    @FunctionalInterface
    public interface Visitor {
        void visit(ProvedRevision revision) throws IOException;
    }

    /**
     * Creates an empty result for a query.
     *
     * @param now the time against which expiry is checked
     * @param erasuresChecked whether the caller has verified why each missing value is missing (erased or withheld)
     */
    public StateRows(StateQuestion question, Instant now, boolean erasuresChecked) {
        this.erasuresChecked = erasuresChecked;
        this.question = question;
        this.nowMicros = ChronoUnit.MICROS.between(Instant.EPOCH, now);
    }

    /**
     * Returns the block count (height + 1) that an option specifies for one shard, or -1 if the option is absent.
     *
     * @param heights the option's values: one height, one for each shard, or none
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

    /** Returns the time against which expiry is checked. */
    public Instant now() {
        return Instant.EPOCH.plus(nowMicros, ChronoUnit.MICROS);
    }

    /**
     * Counts a revision and passes it to the visitor. Deleted and expired revisions are skipped, except in a history
     * query.
     */
    public void add(ProvedRevision revision, Visitor visitor) throws IOException {
        last = revision;
        if (question.kind() == StateQuestion.Kind.HISTORY || revision.existsAt(nowMicros)) {
            count++;
            withoutValue += revision.value() == null && !revision.deletion() ? 1 : 0;
            visitor.visit(revision);
        }
    }

    /** Returns the number of revisions that were passed to a visitor. */
    public long count() {
        return count;
    }

    /** Returns a revision's values for {@link #COLUMNS}. */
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

    /**
     * Returns the text of the STATE column. A revision that has expired and lacks its value is shown as lacking the
     * value, because the expiry time has its own column.
     */
    private String state(ProvedRevision revision) {
        if (revision.deletion()) {
            return "deleted";
        }
        if (revision.value() != null && !revision.existsAt(nowMicros)) {
            return "expired";
        }
        return revision.value() == null && !erasuresChecked
                ? "no value"
                : revision.state().name().toLowerCase(Locale.ROOT);
    }

    private String erased() {
        return last != null && last.state() == ProvedRevision.State.ERASED ? ". Its value was erased" : "";
    }

    /**
     * Returns the verdict sentence for rows that were verified only by receipts. The sentence does not claim that the
     * rows are complete or the newest.
     *
     * @param when the snapshot, as formatted by {@link #when}
     */
    public String verifiedSentence(String when) {
        String where = " table " + Text.printable(question.table().toString()) + " " + when;
        if (count == 0) {
            return "The ledger continues what was seen before; it shows no such key in" + where;
        }
        return question.kind() == StateQuestion.Kind.KEY
                ? "This is a real entry of " + exactly(question.key()) + " in" + where + erased()
                : "Receipts verify " + CountFormat.format(count, "row") + " of" + where;
    }

    /**
     * Returns the verdict sentence for a state proof, including its snapshot.
     *
     * @param ends the last page of each ledger
     */
    String sentence(List<ProvedState> ends) {
        StateRoot root = ends.get(0).root();
        return sentence(when(ends.stream().map(end -> end.at() - 1).toList(), root.shards() > 1 ? root.shard() : -1));
    }

    /**
     * Returns the verdict sentence for a state proof: that the rows are the newest or complete, or that the key is
     * absent.
     *
     * @param when the snapshot, as formatted by {@link #when}
     */
    public String sentence(String when) {
        String where = " in table " + Text.printable(question.table().toString()) + " " + when;
        String key = exactly(question.key());
        ProvedRevision newest = last;
        return switch (question.kind()) {
            case KEY ->
                count > 0
                        ? "This is the newest entry of " + key + where + erased()
                        : "There is no key " + key + where + ": "
                                + (newest == null
                                        ? "it was never written"
                                        : newest.deletion()
                                                ? "it was deleted in block " + CountFormat.format(newest.height())
                                                : "it has expired, by this machine's clock");
            case HISTORY -> all("entry") + " of " + key + where;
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

    /**
     * Describes a snapshot in a phrase, such as "after block 17".
     *
     * @param shard the shard to which a single height belongs; -1 to name no shard
     */
    public static String when(List<Long> heights, long shard) {
        if (heights.size() > 1) {
            return heights.stream()
                    .map(String::valueOf)
                    .collect(Collectors.joining(".", "after blocks ", " of its " + heights.size() + " shards"));
        }
        return "after block " + CountFormat.format(heights.get(0)) + (shard >= 0 ? " of shard " + shard : "");
    }

    /** Returns the report line that lists what a state proof does not prove. */
    String notProved(List<ProvedState> ends) {
        return "Not proved: what later blocks have"
                + (ends.size() > 1 ? ", that these blocks are one moment with every transaction whole" : "")
                + (withoutValue == 0
                        ? ""
                        : ", why " + CountFormat.format(withoutValue, "value") + (withoutValue == 1 ? " is" : " are")
                                + " missing (erased or withheld)")
                + ", and that the signers' root is true, which 'verify' checks.";
    }
}
