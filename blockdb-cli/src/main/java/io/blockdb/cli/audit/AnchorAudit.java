package io.blockdb.cli.audit;

import static io.blockdb.cli.audit.AuditSource.seconds;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.cli.audit.AuditResult.Problem;
import io.blockdb.cli.audit.AuditResult.Verdict;
import io.blockdb.cli.audit.AuditSource.DatedCheckpoint;
import io.blockdb.cli.audit.AuditSource.Kind;
import io.blockdb.cli.audit.AuditSource.TimeGap;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ProofException;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds one ledger against checkpoints from outside. Any checkpoint counts against the ledger, because a key may have
 * been rotated since the auditor got it. Only one with the trusted signatures counts for it.
 *
 * <p>No failure ends an audit. It is recorded as something that was not checked, and the other evidence is still read.
 *
 * <p>Threading: one thread at a time.
 */
final class AnchorAudit {
    private static final int SHOWN_MAX = 10;
    /** The database keeps only the first stamp of each hour. */
    private static final Duration STAMP_SPACING = Duration.ofHours(1);

    private final AuditedLedger ledger;
    private final CheckpointVerifier trusted;
    private final AuditRules rules;
    private final Instant now;
    private final ErrorOutput messages;

    private final Map<Kind, AuditSource> sources = new EnumMap<>(Kind.class);
    private final List<Problem> problems = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final Set<String> failures = new HashSet<>();
    /** The roots that the trusted keys have signed, by size. Two for one size convict without the database. */
    private final Map<Long, Hash> signedRoots = new HashMap<>();

    /** For each memory that was read, the number of blocks of its checkpoint. */
    private final Map<AuditMemory, Long> recalled = new HashMap<>();

    /** Of each kind, the largest checkpoint that trusted signers have signed, but too few. */
    private final Map<Kind, Uncounted> belowThreshold = new EnumMap<>(Kind.class);

    /** Why the stamps cannot be compared with those of earlier audits, or null. */
    private @Nullable String forgotten;

    /** Later blocks may have an anchor that came after the evidence was read. */
    private long blocksAtStart;

    private long blocks;
    private @Nullable Checkpoint largest;
    private @Nullable Conflict conflict;
    private boolean timesReadable = true;
    private long warnings;

    private record Conflict(Checkpoint checkpoint, boolean trusted, String text) {}

    private record Uncounted(long size, String where, String reason) {
        Uncounted larger(Uncounted other) {
            return other.size > size ? other : this;
        }
    }

    /** Reading that may fail. */
    interface Step {
        void run() throws IOException;
    }

    AnchorAudit(AuditedLedger ledger, CheckpointVerifier trusted, AuditRules rules, Instant now, ErrorOutput messages) {
        this.ledger = ledger;
        // The audit compares the ledger with each checkpoint and with each end of a key. That links the two.
        this.trusted = trusted.forThePast((checkpoint, end) -> true);
        this.rules = rules;
        this.now = now;
        this.messages = messages;
        try {
            blocksAtStart = ledger.blocks();
            blocks = blocksAtStart;
        } catch (IOException e) {
            unchecked("the ledger", e);
        }
    }

    LedgerId id() {
        return trusted.origin().ledgerId();
    }

    String origin() {
        return trusted.origin().toString();
    }

    AuditedLedger ledger() {
        return ledger;
    }

    /** The number of blocks that the ledger has shown. */
    long blocks() {
        return blocks;
    }

    /** The largest checkpoint that the ledger continues, or null. */
    @Nullable
    Checkpoint largest() {
        return largest;
    }

    boolean isConvicted() {
        return conflict != null;
    }

    // ---- Taking evidence

    /** The findings of a kind of evidence. From now on, the audit fails unless it proves something. */
    AuditSource source(Kind kind) {
        return sources.computeIfAbsent(kind, AuditSource::new);
    }

    /** Compares the checkpoint that an earlier audit has ended with. On request, goes on from its findings. */
    void recall(AuditMemory memory, boolean resume) {
        AuditMemory.Findings earlier;
        try {
            earlier = memory.read(id());
        } catch (IOException e) {
            String why = memory.file(id()) + " cannot be read: " + e.getMessage();
            if (memory.kind() == Kind.STAMPS) {
                lacksMemory(why + ". Restore or remove that file");
            } else {
                warn("all evidence is read again, because " + why);
            }
            return;
        }
        recalled.put(memory, earlier == null ? 0 : earlier.last().treeSize());
        if (earlier == null
                || !memory.compare(this, earlier)
                || !resume
                || !earlier.sameTerms()
                || !isTrusted(earlier.last())) {
            return;
        }
        AuditSource source = earlier.source();
        // A lock is read again each time.
        if (source.kind != Kind.BUCKET) {
            source.binding = source.last;
        }
        sources.put(source.kind, source);
    }

    /** Stores the findings for the next audit, unless something was changed or not checked. */
    void remember(AuditMemory memory) {
        if (!failures.isEmpty() || conflict != null || problems.stream().anyMatch(AnchorAudit::isChange)) {
            return;
        }
        AuditSource source = source(memory.kind());
        long seen = recalled.getOrDefault(memory, 0L);
        if (seen > (source.last == null ? 0 : source.last.size())) {
            note("An earlier audit has found block " + (seen - 1) + " in the " + source.kind
                    + ", and that checkpoint is gone. The ledger still continues it, and it stays remembered");
        } else if (forgotten == null || memory.kind() != Kind.STAMPS) {
            try {
                memory.write(id(), source, now);
            } catch (IOException e) {
                String why = memory.file(id()) + " cannot be written: " + e.getMessage();
                if (memory.kind() == Kind.STAMPS) {
                    lacksMemory(why);
                } else {
                    messages.warning("the next audit reads this evidence again: " + why);
                }
            }
        }
    }

    /** The operator keeps the stamps, and can get new ones for another history. Only an auditor's memory shows that. */
    void lacksMemory(String why) {
        forgotten = why;
    }

    private static boolean isChange(Problem problem) {
        return problem.verdict() == Verdict.CHANGED;
    }

    /** Reads a part of a kind of evidence. If that fails, the audit is not complete, and goes on. */
    void attempt(Kind kind, String what, Step step) {
        try {
            step.run();
        } catch (IOException e) {
            source(kind).complete = false;
            unchecked(what, e);
        }
    }

    /**
     * Compares a checkpoint, and counts it as evidence. Those of a bucket and of stamps come in the order of their
     * sizes.
     *
     * @param lockedUntil when its lock in a bucket ends; null if it has none
     */
    void add(Kind kind, String where, DatedCheckpoint found, @Nullable Instant lockedUntil) {
        String untrusted = distrust(found.checkpoint());
        if (!compare(kind, where, found.checkpoint(), untrusted == null) || found.size() == 0) {
            return;
        }
        if (untrusted != null && refusal(trusted.ofAnySigner(), found.checkpoint()) != null) {
            if (refusal(trusted.withoutEnds().ofAnySigner(), found.checkpoint()) == null) {
                // The list has the key, and ends it earlier. No other list would help.
                warn(where + " does not count: " + untrusted);
            } else {
                warnOfSignatures(where, untrusted);
            }
            return;
        }
        AuditSource source = source(kind);
        boolean isNew = found.size() > source.rememberedBlocks();
        Instant anchored = found.time();
        if (isNew && anchored != null) {
            withTimes(() -> compareTimes(source, found.size(), anchored));
            source.date(found);
        }
        if (untrusted != null) {
            // The database may have had fewer members then. The anchor still shows when these blocks existed.
            belowThreshold.merge(kind, new Uncounted(found.size(), where, untrusted), Uncounted::larger);
            return;
        }
        if (isNew) {
            source.count(found);
        }
        if (kind != Kind.BUCKET || (lockedUntil != null && lockedUntil.isAfter(now.plus(rules.minLock())))) {
            source.bind(found, lockedUntil);
        }
    }

    private void warnOfSignatures(String where, String reason) {
        warn(where + " does not count: " + reason + ". After a rotation, give the output of 'key list' as --key");
    }

    /** Whether the ledger was shown to continue a checkpoint. If it was shown not to, it is convicted. */
    boolean compare(Kind kind, String where, Checkpoint checkpoint) {
        return compare(kind, where, checkpoint, isTrusted(checkpoint));
    }

    private boolean compare(Kind kind, String where, Checkpoint checkpoint, boolean signed) {
        if (!checkpoint.origin().equals(trusted.origin())) {
            warn(where + " belongs to another ledger, " + checkpoint.origin());
            return false;
        }
        Hash signedBefore = signed ? signedRoots.putIfAbsent(checkpoint.treeSize(), checkpoint.root()) : null;
        try {
            return continues(where, checkpoint);
        } catch (IOException e) {
            source(kind).complete = false;
            unchecked("the ledger", e);
            if (signedBefore != null && !signedBefore.equals(checkpoint.root())) {
                convict(where, checkpoint, "another checkpoint of that size has the root " + signedBefore);
            }
            return false;
        }
    }

    private boolean continues(String where, Checkpoint checkpoint) throws IOException {
        long size = checkpoint.treeSize();
        if (conflict != null
                && conflict.trusted()
                && size >= conflict.checkpoint().treeSize()) {
            return false;
        }
        if (size > blocks) {
            Checkpoint before = ledger.refresh();
            blocks = ledger.blocks();
            // The proofs so far lead to the checkpoint before.
            if (before != null && !ledger.continues(before)) {
                convict("the checkpoint that the server has shown first", before, "the ledger has others");
            }
        }
        if (size > blocks) {
            convict(where, checkpoint, "the ledger has only " + CountFormat.format(blocks));
            return false;
        }
        if (!ledger.continues(checkpoint)) {
            convict(where, checkpoint, "the ledger has others");
            return false;
        }
        if (largest == null || size > largest.treeSize()) {
            largest = checkpoint;
        }
        return true;
    }

    /** The smallest checkpoint is reported, but one that anybody could have made never hides a signed one. */
    private void convict(String where, Checkpoint checkpoint, String found) {
        boolean signed = isTrusted(checkpoint);
        if (conflict == null
                || (signed == conflict.trusted()
                        ? checkpoint.treeSize() < conflict.checkpoint().treeSize()
                        : signed)) {
            String text = "The history was changed: " + where + " covers "
                    + CountFormat.format(checkpoint.treeSize(), "block") + ", and " + found
                    + (signed ? "" : ". That checkpoint lacks the signatures of --key");
            conflict = new Conflict(checkpoint, signed, text);
        }
    }

    private boolean isTrusted(Checkpoint checkpoint) {
        return distrust(checkpoint) == null;
    }

    /** Why the signatures of a checkpoint do not count, or null. */
    private @Nullable String distrust(Checkpoint checkpoint) {
        try {
            trusted.verify(checkpoint);
            return null;
        } catch (ProofException e) {
            return e.reason();
        }
    }

    // ---- The times of blocks

    private void withTimes(Step step) {
        try {
            if (timesReadable && conflict == null) {
                step.run();
            }
        } catch (IOException e) {
            timesReadable = false;
            unchecked("the times of the blocks", e);
        }
    }

    private Instant timeOf(long height) throws IOException {
        AuditedLedger.BlockTime found = ledger.timeOf(height);
        Checkpoint under = found.under();
        if (under != null && !continues("the checkpoint in a receipt of block " + height, under)) {
            throw new IOException("the receipt of block " + height + " belongs to another history");
        }
        return found.time();
    }

    /** Times never go back, so the newest and the oldest of the blocks that an anchor adds stand for all of them. */
    private void compareTimes(AuditSource source, long size, Instant anchored) throws IOException {
        Instant newest = timeOf(size - 1);
        if (rules.isAhead(newest, anchored)) {
            source.ahead = TimeGap.newer(source.ahead, new TimeGap(size - 1, newest, anchored));
        }
        DatedCheckpoint previous = source.dated;
        long from = previous == null ? 0 : previous.size();
        // Only the newest checkpoint of a witness is known, not the first that covered a block.
        if (size <= from || source.kind == Kind.WITNESSES) {
            return;
        }
        Instant before = source.lastBlockTime;
        source.lastBlockTime = newest;
        if ((before != null && !rules.isLate(before, anchored)) || !rules.isLate(timeOf(from), anchored)) {
            return;
        }
        Instant stamped = source.kind == Kind.STAMPS && previous != null ? previous.time() : null;
        long oldest = stamped == null ? from : firstAfter(stamped.plus(STAMP_SPACING), from, size);
        Instant dated = oldest < size ? timeOf(oldest) : anchored;
        if (rules.isLate(dated, anchored)) {
            source.late = TimeGap.newer(source.late, new TimeGap(oldest, dated, anchored));
        }
    }

    /** The first of these heights whose block is dated later; {@code to} if there is none. */
    private long firstAfter(Instant time, long from, long to) throws IOException {
        long low = from;
        long high = to;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (timeOf(middle).isAfter(time)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    // ---- The verdict

    void report(Verdict verdict, String text) {
        problems.add(new Problem(verdict, text));
    }

    /** Records what could not be checked. Each reason is said once. */
    void unchecked(String what, IOException failure) {
        String reason = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        if (failures.add(reason) && failures.size() <= SHOWN_MAX) {
            report(Verdict.NOT_AUDITED, "Not audited: " + what + ": " + reason);
        }
    }

    /** Adds a sentence to the verdict that does not change it. */
    void note(String text) {
        notes.add(text);
    }

    /** Reports something that proves nothing either way. */
    void warn(String text) {
        if (++warnings <= SHOWN_MAX) {
            messages.warning(Text.printable(text));
        }
    }

    /** Judges what the evidence covers, and its times. Call it once, when all evidence is added. */
    void judge() {
        try {
            judgeEnds();
        } catch (IOException e) {
            unchecked("the roots of the key list", e);
        }
        for (AuditSource source : sources.values()) {
            Uncounted uncounted = belowThreshold.get(source.kind);
            if (uncounted != null && (source.last == null || source.last.size() < uncounted.size())) {
                warnOfSignatures(uncounted.where(), uncounted.reason());
            }
            if (conflict == null) {
                judgeCover(source);
                judgeGaps(source);
            }
            AuditSource.Remembered earlier = source.remembered;
            if (earlier != null) {
                note("From memory: " + CountFormat.format(earlier.checkpoints(), "checkpoint") + " of the "
                        + source.kind + " up to block " + (earlier.blocks() - 1) + ", as audited by "
                        + seconds(earlier.time()) + ". The ledger still continues them. --full reads them again");
            }
        }
        if (sources.isEmpty()) {
            report(Verdict.UNPROVED, "Nothing is proved: no --checkpoint belongs to this ledger");
        } else if (sources.keySet().equals(Set.of(Kind.KEPT))) {
            note("Not checked: the times of the blocks, because a kept checkpoint has none");
        } else if (blocksAtStart > 0) {
            withTimes(this::judgeNewestBlock);
        }
    }

    private void judgeEnds() throws IOException {
        for (KeyEnd end : trusted.ends()) {
            // This throws for a ledger that cannot be read, which is not an empty one.
            blocks = ledger.blocks();
            if (end.size() > blocks || !ledger.continues(end.size(), end.root())) {
                report(
                        Verdict.CHANGED,
                        "The history was changed, or this is an older copy: the key list ends a key at "
                                + CountFormat.format(end.size(), "block") + ", and the ledger has "
                                + (end.size() > blocks ? "only " + CountFormat.format(blocks) : "others"));
                return;
            }
        }
        // A stolen key may end at a root that the thief's copy has too.
        Checkpoint newest = trusted.ends().isEmpty() ? null : ledger.signed();
        String tooLate = newest == null ? null : refusal(trusted.ofAnySigner(), newest);
        if (newest != null && tooLate != null && refusal(trusted.withoutEnds().ofAnySigner(), newest) == null) {
            report(
                    Verdict.CHANGED,
                    "The history was changed, or this is an older copy: the key list refuses the ledger's newest"
                            + " checkpoint. " + tooLate);
        }
    }

    private static @Nullable String refusal(CheckpointVerifier verifier, Checkpoint checkpoint) {
        try {
            verifier.verify(checkpoint);
            return null;
        } catch (ProofException e) {
            return e.reason();
        }
    }

    private void judgeNewestBlock() throws IOException {
        Instant dated = timeOf(blocksAtStart - 1);
        if (rules.isAhead(dated, now)) {
            report(
                    Verdict.MISDATED,
                    "The newest block is dated " + seconds(dated) + ", in the future: this machine's clock says "
                            + seconds(now));
        }
    }

    private void judgeCover(AuditSource source) {
        if (!source.complete) {
            return;
        }
        DatedCheckpoint binding = source.binding;
        String unlocked = "is locked in compliance mode beyond --min-lock, so the operator may delete it. To see"
                + " locks, the auditor needs the permission s3:GetObjectRetention";
        if (binding == null) {
            String reason = source.last != null
                    ? "no checkpoint " + unlocked
                    : "there is no valid checkpoint of this ledger"
                            + (source.kind == Kind.WITNESSES ? ". A restored directory has none: give --ask" : "");
            report(Verdict.UNPROVED, "Nothing is proved by the " + source.kind + ": " + reason);
            return;
        }
        if (source.last != null && source.last.size() > binding.size()) {
            note("No checkpoint after block " + binding.height() + " " + unlocked);
        }
        Instant anchored = binding.time();
        if (binding.size() >= blocksAtStart || anchored == null) {
            return;
        }
        String open = "Nothing after block " + binding.height() + " is proved by the " + source.kind;
        Instant due = now.minus(rules.maxAge());
        // The operator chooses the time of a block, and when to send a checkpoint. So both must be recent.
        if (anchored.isBefore(due)) {
            report(Verdict.UNPROVED, open + ", and that checkpoint is older than --max-age");
            return;
        }
        withTimes(() -> {
            Instant dated = timeOf(binding.size());
            if (dated.isBefore(due)) {
                report(
                        Verdict.UNPROVED,
                        open + ", and block " + binding.size() + ", of " + seconds(dated)
                                + ", is older than --max-age");
            } else {
                note(open + " yet");
            }
        });
    }

    private void judgeGaps(AuditSource source) {
        TimeGap ahead = source.ahead;
        if (ahead != null) {
            judgeGap(
                    ahead,
                    rules.failsIfAhead(ahead.anchored()),
                    Verdict.MISDATED,
                    "later than its anchor in the " + source.kind + ", of " + seconds(ahead.anchored())
                            + ". A clock that is ahead frees kept values early");
        }
        TimeGap late = source.late;
        if (late != null && source.complete) {
            judgeGap(
                    late,
                    rules.failsIfLate(late.anchored(), now),
                    Verdict.UNPROVED,
                    "more than --max-age before its first anchor in the " + source.kind + ", of "
                            + seconds(late.anchored()) + ". It could be rewritten until then");
        }
    }

    private void judgeGap(TimeGap gap, boolean fails, Verdict verdict, String relation) {
        String text = "Block " + gap.height() + " is dated " + seconds(gap.dated()) + ", " + relation;
        if (fails && rules.isAhead(gap.dated(), now)) {
            // Each new block gets that time too, so there is no end to accept yet.
            report(verdict, text);
        } else if (fails) {
            report(
                    verdict,
                    text + ". To accept that, give --since "
                            + seconds(gap.anchored().plusSeconds(1)));
        } else {
            note(text);
        }
    }

    AuditResult result() {
        if (warnings > SHOWN_MAX) {
            messages.warning("and " + CountFormat.format(warnings - SHOWN_MAX) + " more");
        }
        if (forgotten != null) {
            String text = "whether the stamps are replaced between two audits: " + forgotten;
            if (sources.keySet().equals(Set.of(Kind.STAMPS))) {
                report(Verdict.NOT_AUDITED, "Not audited: " + text + ", or give a --checkpoint that you kept");
            } else {
                note("Not checked: " + text);
            }
        }
        List<Problem> all = new ArrayList<>(problems);
        if (failures.size() > SHOWN_MAX) {
            all.add(new Problem(
                    Verdict.NOT_AUDITED, "Not audited: " + CountFormat.format(failures.size() - SHOWN_MAX) + " more"));
        }
        List<AuditSource> found =
                sources.values().stream().filter(source -> source.last != null).toList();
        if (conflict == null) {
            return new AuditResult(id(), all, notes, blocks, found, null, null);
        }
        all.add(0, new Problem(Verdict.CHANGED, conflict.text()));
        return new AuditResult(id(), all, notes, blocks, found, conflict.checkpoint(), ledger.signed());
    }
}
