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
 * Puts the question of an evidence file to a database again, and compares the answers. It finds the bounds itself, and
 * believes no count, no selection, no name and no list of breaks. The caller has verified the ledgers, and that they
 * continue the file's checkpoints. So each entry that the file does show is true.
 *
 * <p>Threading: one thread; used once.
 */
public final class EvidenceAudit {
    private static final Duration CLOCK_DIFFERENCE_MAX = Duration.ofHours(1);

    private final Evidence evidence;
    private final List<? extends Store> ledgers;
    private final @Nullable EvidenceQuestion question;
    private final long made;
    private final AuditFindings findings = new AuditFindings();

    /** Tells the breaks of a period in all shards. */
    @FunctionalInterface
    public interface Recordings {
        /**
         * Null if the database is too old to tell.
         *
         * @param to has a cut and a time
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
     * Compares a checked file with its database.
     *
     * @param ledgers each shard by itself, in their order
     * @throws IllegalArgumentException if this release cannot answer the file's question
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
     * A file of version 1 or 2 has no layout. So a shard that lacks a record could answer in place of the one that has
     * it.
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
        // The date decides what has expired. A late one would hide records from a search.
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
        // The history of one key has a part for only one shard.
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

    /** A search in the past leaves out what had expired when the file was made, unless it asks for that. */
    private long expiryTime(EvidenceQuestion asked, long toTime) {
        return asked.kind() == EvidenceQuestion.Kind.FIND
                        && asked.text("since_expired").isEmpty()
                ? Math.max(made, toTime)
                : toTime;
    }

    /**
     * Only the name of a principal of single sign-on can change, or be erased.
     *
     * @return false if the question asks for an author by a name that cannot be compared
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
                boolean asked = question != null && (question.text("author") + "/").startsWith(name + "/");
                authorIsKnown &= !asked;
                findings.note("not compared: whether principal " + id + " was called '" + name + "'"
                        + (asked ? ", and so which rows the filter selects" : "")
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

    private void compareRecording(@Nullable Recording truth, long from, long until) {
        if (truth == null) {
            findings.note(
                    "not compared: the breaks of the period, because the server is too old to tell them. Verify a copy of its directory");
            return;
        }
        Recording shown = evidence.recording();
        // The file of a followed table claims nothing about the time after its source time.
        long claimed = shown == null || shown.reached() == 0 || !shown.breaks().isEmpty()
                ? until
                : Math.min(until, shown.reached());
        for (Recording.Span span : truth.breaks()) {
            long end = span.until() == 0 ? claimed : Math.min(claimed, span.until());
            if (shown == null || covers(shown, span, Math.max(from, span.from()), end)) {
                findings.note("the period has a break. " + span.sentence());
            } else {
                findings.differs("the file lacks a break. " + span.sentence()
                        + " That is no forgery if the break was found after the file was made. Ask for a new file");
            }
        }
        if (shown == null && truth.breaks().isEmpty()) {
            findings.note(
                    "the period has no break until " + TimeText.of(truth.reached() == 0 ? until : truth.reached()));
        }
        if (shown != null && shown.breaks().isEmpty()) {
            compareSource(truth, shown, from, claimed);
        }
    }

    private void compareSource(Recording truth, Recording shown, long from, long claimed) {
        boolean endsEarlier = truth.reached() != 0 && truth.reached() < claimed;
        boolean beginsLater = from == 0 && shown.loaded() < truth.loaded();
        boolean sameSource = shown.source() == truth.source();
        String both = "expected " + describe(truth) + "; found " + describe(shown);
        if (endsEarlier && sameSource && !beginsLater && ledgers.size() > 1) {
            // The blocks of the file may lie within the transaction that has recorded the progress.
            findings.note(
                    "not compared: the last minutes of the source, because the shards show different moments: " + both);
        } else if (endsEarlier || beginsLater || (!sameSource && shown.source() != Recording.Source.DIRECT)) {
            findings.differs("the source differs: " + both + ". Ask for a new file");
        }
    }

    /**
     * Whether the file's breaks cover a time span. Its cause may have become clearer since, as when a lag ends in a
     * gap.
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
