package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.state.PrincipalReader;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code verify --evidence}: reruns the query of an evidence file on a database, and compares the results.
 * It resolves the period's bounds itself, and trusts none of the file's signed statements: the count, the selection,
 * the names and the recording gaps. The caller must have verified the ledgers, and checked that they extend the file's
 * checkpoints. Every entry that the file does show is then known to be genuine.
 *
 * <p>Threading: not thread-safe. An instance is used once.
 */
public final class EvidenceAudit {
    private static final Duration CLOCK_DIFFERENCE_MAX = Duration.ofHours(1);

    private final Evidence evidence;
    private final List<? extends Store> ledgers;
    private final @Nullable EvidenceQuestion question;
    private final long made;
    private final AuditFindings findings = new AuditFindings();

    /** Looks up a table's source and recording gaps in a period, across all shards. */
    @FunctionalInterface
    public interface Recordings {
        /**
         * Returns the source and recording gaps, or null if the server's release cannot report them.
         *
         * @param from the start of the period; null for the beginning of the ledger
         * @param to the end of the period, with both a cross-shard snapshot and a time
         */
        @Nullable
        Recording of(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException;
    }

    private EvidenceAudit(Evidence evidence, List<? extends Store> ledgers) {
        this.evidence = evidence;
        this.ledgers = ledgers;
        this.question = evidence.parts().get(0).beginning().question();
        this.made = evidence.parts().get(0).beginning().made();
    }

    /**
     * Compares a checked evidence file with its database, and returns the differences.
     *
     * @param ledgers one store for each shard, in shard order
     * @throws IllegalArgumentException if this release cannot run the file's query
     */
    public static AuditFindings of(Evidence evidence, List<? extends Store> ledgers, Recordings recordings)
            throws IOException {
        EvidenceAudit audit = new EvidenceAudit(evidence, ledgers);
        int shards = evidence.parts().get(0).beginning().shards();
        if (shards != ledgers.size()) {
            audit.findings.differs("the database has " + AuditFindings.count(ledgers.size(), "shard")
                    + ", but the file has " + shards);
        } else if (audit.partsAreOfTheirShards()) {
            audit.compare(recordings);
        }
        return audit.findings;
    }

    /**
     * Checks that each section (part) of the file comes from the ledger of its shard. Otherwise it records a difference
     * and returns false. A file of version 1 or 2 has no shard layout, so a shard that lacks a record could pose as the
     * shard that holds the record.
     */
    private boolean partsAreOfTheirShards() throws IOException {
        Entry entry = Task.await(ledgers.get(0).read(ReadPoint.NOW))
                .get(ShardLayout.TABLE, ShardsTable.key(), EntryDetail.VALUE);
        if (entry == null) {
            return true;
        }
        ShardLayout layout =
                ShardsTable.parse(Objects.requireNonNull(entry.revision().value()));
        if (layout.count() != ledgers.size()) {
            findings.differs("this ledger is one of " + layout.count() + " shards, but the file has " + ledgers.size());
            return false;
        }
        for (Evidence.Part part : evidence.parts()) {
            int shard = part.beginning().shard();
            LedgerId found = part.beginning().head().origin().ledgerId();
            if (!layout.ledger(shard).equals(found)) {
                findings.differs("the ledger of shard " + shard + " differs: expected " + layout.ledger(shard)
                        + ", found " + found);
                return false;
            }
        }
        return true;
    }

    private void compare(Recordings recordings) throws IOException {
        if (question != null) {
            question.requireAnswerable();
        }
        // Expiry is evaluated at the file's creation time, so a future time would hide live records from a search.
        if (made > ledgers.get(0).expiryAfter(CLOCK_DIFFERENCE_MAX)) {
            findings.differs(
                    "the date of the file lies in the future: " + TimeText.of(made) + ". Check this machine's clock");
            return;
        }
        Answer answer = evidence.answer();
        List<AnswerRow> rows = answer == null ? List.of() : AnswerRow.of(answer);
        ReadPoint from = question == null || question.from() == null ? null : EvidenceQuestion.point(question.from());
        ReadPoint to = EvidenceQuestion.point(question == null ? null : question.to());
        long fromTime = from == null ? 0 : time(from, Answer.Period::startTime);
        long toTime = to.isPresent() ? made : time(to, Answer.Period::endTime);
        List<Long> blocksBefore = new ArrayList<>();
        // Start with every shard's height at the end time, because a file about one key has a part for only one shard.
        List<Long> lastBlocks = new ArrayList<>();
        for (Store ledger : ledgers) {
            lastBlocks.add(PartAudit.blocksAt(ledger, toTime) - 1);
        }
        boolean reachesEnd = true;
        for (Evidence.Part part : evidence.parts()) {
            PartAudit audit = new PartAudit(part, ledgers.get(part.beginning().shard()), findings);
            boolean authorIsKnown = compareNames(part.names(), audit.compareEntries());
            if (question != null) {
                audit.compareRows(question, rows, fromTime, expiryTime(question, toTime), authorIsKnown);
            }
            if (to.isPresent()) {
                audit.reportLaterWrites();
            }
            reachesEnd &= to.isPresent() || to.cut() != null || audit.goesOn();
            blocksBefore.add(audit.blockBefore());
            lastBlocks.set(part.beginning().shard(), audit.lastBlock());
        }
        Cut last = new Cut(lastBlocks);

        ReadPoint start = from == null ? null : from.dated(new Cut(blocksBefore), Math.min(fromTime, toTime));
        compareRecording(recordings.of(evidence.selection().table(), start, to.dated(last, toTime)), fromTime, toTime);
        if (!reachesEnd) {
            findings.note("this database has no block after the end of the period. If it is a copy from before "
                    + TimeText.of(toTime) + ", it may lack writes too: verify a newer one");
        }
        if (findings.differences().isEmpty()) {
            findings.note("the question was asked again, and the file has the true answer up to block " + last
                    + ", with the expiries until "
                    + TimeText.of(question == null ? toTime : expiryTime(question, toTime)));
        }
    }

    private long time(ReadPoint moment, ToLongFunction<Answer.Period> ofBlock) {
        return Objects.requireNonNullElse(
                moment.micros(),
                Objects.requireNonNull(evidence.answer()).periods().stream()
                        .mapToLong(ofBlock)
                        .max()
                        .orElseThrow());
    }

    /**
     * Returns the time at which expiry is evaluated for the end of the query. A historical search omits the records
     * that had expired when the file was made, unless it has the filter {@code since_expired}.
     */
    private long expiryTime(EvidenceQuestion query, long toTime) {
        return query.kind() == EvidenceQuestion.Kind.FIND
                        && query.text("since_expired").isEmpty()
                ? Math.max(made, toTime)
                : toTime;
    }

    /**
     * Compares the author names in a part with those in the database. A mismatch is only a note for a single sign-on
     * principal, whose name can change or be erased.
     *
     * @return false if the query filters on an author name that can no longer be confirmed
     */
    private boolean compareNames(Map<String, String> shown, Map<String, String> present) throws IOException {
        StoreSnapshot first = Task.await(ledgers.get(0).read(ReadPoint.NOW));
        boolean authorIsKnown = true;
        for (Map.Entry<String, String> each : shown.entrySet()) {
            String name = each.getValue();
            String id = Author.parse(each.getKey()).principal();
            String recorded = name.equals(present.get(each.getKey())) ? name : recordedName(first, id);
            if (name.equals(recorded)) {
                continue;
            }
            if ((PrincipalReader.SIGN_ON_PREFIX + id).equals(recorded)) {
                boolean isFilteredAuthor = question != null && (question.text("author") + "/").startsWith(name + "/");
                authorIsKnown &= !isFilteredAuthor;
                findings.note("not compared: whether principal " + id + " was called '" + name + "'"
                        + (isFilteredAuthor ? ", and so which rows the filter selects" : "")
                        + ". A name of single sign-on can change, or be erased");
            } else {
                findings.differs("the name of author " + each.getKey() + " differs: expected "
                        + (recorded == null ? "none" : "'" + recorded + "'") + ", found '" + name + "'");
            }
        }
        return authorIsKnown;
    }

    private static @Nullable String recordedName(StoreSnapshot first, String id) throws IOException {
        byte[] key = id.getBytes(UTF_8);
        Entry entry =
                PrincipalsTable.isPrincipal(key) ? first.get(SystemTables.PRINCIPALS, key, EntryDetail.VALUE) : null;
        return entry == null
                ? null
                : PrincipalsTable.principal(
                                key, Objects.requireNonNull(entry.revision().value()))
                        .name();
    }

    private void compareRecording(@Nullable Recording actual, long from, long until) {
        if (actual == null) {
            findings.note(
                    "not compared: the breaks of the period, because the server is too old to tell them. Verify a copy of its directory");
            return;
        }
        Recording shown = evidence.recording();
        // For a table captured by a connector, the file claims nothing beyond the watermark, unless it lists recording
        // gaps.
        long claimed = shown == null || shown.reached() == 0 || !shown.breaks().isEmpty()
                ? until
                : Math.min(until, shown.reached());
        for (Recording.Span span : actual.breaks()) {
            long end = span.until() == 0 ? claimed : Math.min(claimed, span.until());
            if (shown == null || covers(shown, span, Math.max(from, span.from()), end)) {
                findings.note("the period has a break. " + span.sentence());
            } else {
                findings.differs("the file lacks a break. " + span.sentence()
                        + " That is no forgery if the break was found after the file was made. Ask for a new file");
            }
        }
        if (shown == null && actual.breaks().isEmpty()) {
            findings.note(
                    "the period has no break until " + TimeText.of(actual.reached() == 0 ? until : actual.reached()));
        }
        if (shown != null && shown.breaks().isEmpty()) {
            compareSource(actual, shown, from, claimed);
        }
    }

    private void compareSource(Recording actual, Recording shown, long from, long claimed) {
        boolean endsEarlier = actual.reached() != 0 && actual.reached() < claimed;
        boolean beginsLater = from == 0 && shown.loaded() < actual.loaded();
        boolean sameSource = shown.source() == actual.source();
        String both = "expected " + describe(actual) + "; found " + describe(shown);
        if (endsEarlier && sameSource && !beginsLater && ledgers.size() > 1) {
            // With shards, the file's snapshot may contain only some of the transaction that advanced the watermark. So
            // the difference is no proof of forgery.
            findings.note(
                    "not compared: the last minutes of the source, because the shards show different moments: " + both);
        } else if (endsEarlier || beginsLater || (!sameSource && shown.source() != Recording.Source.DIRECT)) {
            findings.differs("the source differs: " + both + ". Ask for a new file");
        }
    }

    /**
     * Returns whether the file's recording gaps cover the interval from {@code from} to {@code until}. A gap in the
     * file may have another kind than the database's gap {@code span}, as when a lag later turns out to be a gap in the
     * source's log. A period without authentication, however, covers no other kind of gap.
     */
    private static boolean covers(Recording shown, Recording.Span span, long from, long until) {
        long reached = from;
        for (Recording.Span each : shown.breaks().stream()
                .sorted(Comparator.comparingLong(Recording.Span::from))
                .toList()) {
            boolean saysEnough = each.kind() == span.kind() || each.kind() != Recording.Kind.UNAUTHENTICATED;
            if (saysEnough && each.from() <= reached) {
                reached = each.until() == 0 ? Long.MAX_VALUE : Math.max(reached, each.until());
                if (reached >= until) {
                    return true;
                }
            }
        }
        return false;
    }

    private static String describe(Recording recording) {
        return recording.source()
                + (recording.loaded() == 0 ? "" : ", loaded at " + TimeText.of(recording.loaded()))
                + (recording.reached() == 0 ? "" : ", read until " + TimeText.of(recording.reached()));
    }
}
