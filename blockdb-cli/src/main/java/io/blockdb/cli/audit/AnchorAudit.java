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
 * Audits one ledger against checkpoints that anchors or the auditor have kept. The caller adds all evidence, then calls
 * {@link #judge} and {@link #result}.
 *
 * <p>A checkpoint that the ledger does not extend shows tampering, even if an unknown key signed it: the database may
 * have rotated its key since the auditor obtained the public keys. But only a checkpoint with the trusted signatures
 * counts as proof that the history is unchanged.
 *
 * <p>An I/O failure never aborts an audit. The failure is reported as "not audited", and the remaining evidence is
 * still read.
 *
 * <p>Threading: not thread-safe.
 */
final class AnchorAudit {
    private static final int SHOWN_MAX = 10;
    /** The interval between stored time stamps: the database keeps only the first stamp of each hour. */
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
    /**
     * The Merkle roots that the trusted keys have signed, by block count. Two different roots for one count prove
     * tampering even if the database cannot be read.
     */
    private final Map<Long, Hash> signedRoots = new HashMap<>();

    /**
     * For each file of earlier audit results that was read, the block count of its checkpoint; 0 if the file does not
     * exist.
     */
    private final Map<AuditMemory, Long> rememberedSizes = new HashMap<>();

    /** For each kind of evidence, the largest checkpoint that has trusted signatures, but fewer than the threshold. */
    private final Map<Kind, Uncounted> belowThreshold = new EnumMap<>(Kind.class);

    /**
     * The reason why the time stamps cannot be compared with those of earlier audits, or null if nothing prevents that.
     */
    private @Nullable String stampMemoryProblem;

    /**
     * The ledger's block count when the audit began. Only these blocks must be anchored, because the anchors of later
     * blocks may have been created after the audit read the evidence.
     */
    private long blocksAtStart;

    private long blocks;
    private @Nullable Checkpoint largest;
    private @Nullable Conflict conflict;
    private boolean timesReadable = true;
    private long warnings;

    /** A checkpoint that contradicts the ledger, whether it has the trusted signatures, and the message to report. */
    private record Conflict(Checkpoint checkpoint, boolean trusted, String text) {}

    private record Uncounted(long size, String where, String reason) {
        Uncounted larger(Uncounted other) {
            return other.size > size ? other : this;
        }
    }

    /** An action of the audit that may fail with an I/O error. */
    interface Step {
        void run() throws IOException;
    }

    AnchorAudit(AuditedLedger ledger, CheckpointVerifier trusted, AuditRules rules, Instant now, ErrorOutput messages) {
        this.ledger = ledger;
        // Accept a retired key's signature without the usual consistency proof. The audit checks that the ledger
        // extends both the checkpoint and the key's last valid block, which proves the same.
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

    /** Returns the ledger's block count as last read, or 0 if the ledger could not be read. */
    long blocks() {
        return blocks;
    }

    /** Returns the largest checkpoint so far that the ledger extends, or null if there is none. */
    @Nullable
    Checkpoint largest() {
        return largest;
    }

    /** Returns whether a checkpoint has been found that contradicts the ledger or another signed checkpoint. */
    boolean isConvicted() {
        return conflict != null;
    }

    // ---- Adding evidence

    /**
     * Returns the findings for a kind of evidence, and creates them on the first call. After that call, the audit fails
     * unless that kind of evidence proves something.
     */
    AuditSource source(Kind kind) {
        return sources.computeIfAbsent(kind, AuditSource::new);
    }

    /**
     * Checks that the ledger extends the checkpoint with which an earlier audit ended.
     *
     * @param resume whether to reuse that audit's findings if they still apply, so that only newer evidence is read
     */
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
        rememberedSizes.put(memory, earlier == null ? 0 : earlier.last().treeSize());
        if (earlier == null
                || !memory.compare(this, earlier)
                || !resume
                || !earlier.sameTerms()
                || !isTrusted(earlier.last())) {
            return;
        }
        AuditSource source = earlier.source();
        // Count the remembered checkpoint as protecting its blocks, unless it is in a bucket. There its object lock can
        // expire, so every audit must read the lock again.
        if (source.kind != Kind.BUCKET) {
            source.binding = source.last;
        }
        sources.put(source.kind, source);
    }

    /** Saves the findings for the next audit, unless this audit found tampering or could not check something. */
    void remember(AuditMemory memory) {
        if (!failures.isEmpty() || conflict != null || problems.stream().anyMatch(AnchorAudit::isChange)) {
            return;
        }
        AuditSource source = source(memory.kind());
        long seen = rememberedSizes.getOrDefault(memory, 0L);
        if (seen > (source.last == null ? 0 : source.last.size())) {
            note("An earlier audit has found block " + (seen - 1) + " in the " + source.kind
                    + ", and that checkpoint is gone. The ledger still continues it, and it stays remembered");
        } else if (stampMemoryProblem == null || memory.kind() != Kind.STAMPS) {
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

    /**
     * Records why the time stamps cannot be compared with those of earlier audits. That comparison matters because the
     * operator stores the stamps, and can obtain new stamps for a rewritten history. Only the auditor's saved results
     * would reveal such a replacement.
     */
    void lacksMemory(String why) {
        stampMemoryProblem = why;
    }

    private static boolean isChange(Problem problem) {
        return problem.verdict() == Verdict.CHANGED;
    }

    /**
     * Runs an action that reads evidence of the given kind. An I/O failure marks that evidence as incomplete, and is
     * reported under the name {@code what} instead of being thrown.
     */
    void attempt(Kind kind, String what, Step step) {
        try {
            step.run();
        } catch (IOException e) {
            source(kind).complete = false;
            unchecked(what, e);
        }
    }

    /**
     * Compares a checkpoint with the ledger and, if it is consistent and trusted, counts it as evidence. Checkpoints
     * from a bucket and from time stamps must be added in ascending order of size.
     *
     * @param where describes the checkpoint's location, for messages
     * @param lockedUntil when the checkpoint's object lock in a bucket expires; null if it has no lock
     */
    void add(Kind kind, String where, DatedCheckpoint found, @Nullable Instant lockedUntil) {
        String untrusted = untrustedReason(found.checkpoint());
        if (!compare(kind, where, found.checkpoint(), untrusted == null) || found.size() == 0) {
            return;
        }
        if (untrusted != null && rejectionReason(trusted.ofAnySigner(), found.checkpoint()) != null) {
            if (rejectionReason(trusted.withoutEnds().ofAnySigner(), found.checkpoint()) == null) {
                // The user's key list contains the signing key, but retires that key before this checkpoint. So omit
                // the advice to use a key list.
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
            // The checkpoint has too few trusted signatures, perhaps because the cluster had fewer members then. Its
            // anchor still shows when these blocks existed.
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

    /**
     * Returns true if the ledger provably extends a checkpoint. Returns false if the two conflict, which is recorded as
     * tampering, or if they cannot be compared.
     */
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
                recordConflict(where, checkpoint, "another checkpoint of that size has the root " + signedBefore);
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
            // All consistency proofs so far lead to the server's previous checkpoint, so the server's new checkpoint
            // must extend the previous one.
            if (before != null && !ledger.continues(before)) {
                recordConflict("the checkpoint that the server has shown first", before, "the ledger has others");
            }
        }
        if (size > blocks) {
            recordConflict(where, checkpoint, "the ledger has only " + CountFormat.format(blocks));
            return false;
        }
        if (!ledger.continues(checkpoint)) {
            recordConflict(where, checkpoint, "the ledger has others");
            return false;
        }
        if (largest == null || size > largest.treeSize()) {
            largest = checkpoint;
        }
        return true;
    }

    /**
     * Records a checkpoint that conflicts with the ledger. Only one conflict is reported. A checkpoint with trusted
     * signatures takes precedence, because anyone could have forged the others. Among equally trusted checkpoints, the
     * smallest is kept.
     */
    private void recordConflict(String where, Checkpoint checkpoint, String found) {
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
        return untrustedReason(checkpoint) == null;
    }

    /** Returns the reason why a checkpoint's signatures are not trusted, or null if they are. */
    private @Nullable String untrustedReason(Checkpoint checkpoint) {
        try {
            trusted.verify(checkpoint);
            return null;
        } catch (ProofException e) {
            return e.reason();
        }
    }

    // ---- Block timestamps

    /**
     * Runs a check of block timestamps, unless a conflict has been found or an earlier read of block timestamps failed.
     */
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

    /**
     * Checks whether the blocks that an anchored checkpoint newly covers are post-dated or were anchored late. Block
     * timestamps never decrease, so checking the newest and the oldest of these blocks suffices.
     */
    private void compareTimes(AuditSource source, long size, Instant anchored) throws IOException {
        Instant newest = timeOf(size - 1);
        if (rules.isAhead(newest, anchored)) {
            source.ahead = TimeGap.newer(source.ahead, new TimeGap(size - 1, newest, anchored));
        }
        DatedCheckpoint previous = source.dated;
        long from = previous == null ? 0 : previous.size();
        // Skip witnesses, which cannot show late anchoring. Only their newest checkpoint is known, not the first
        // checkpoint that covered a block.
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

    /**
     * Returns the first height from {@code from} (inclusive) to {@code to} (exclusive) whose block is dated after
     * {@code time}, or {@code to} if there is none. Uses binary search.
     */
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

    /**
     * Reports that {@code what} could not be checked because of an I/O failure. Each distinct failure message is
     * reported only once.
     */
    void unchecked(String what, IOException failure) {
        String reason = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        if (failures.add(reason) && failures.size() <= SHOWN_MAX) {
            report(Verdict.NOT_AUDITED, "Not audited: " + what + ": " + reason);
        }
    }

    /** Adds an explanatory sentence to the result, without affecting the verdict. */
    void note(String text) {
        notes.add(text);
    }

    /**
     * Prints a warning about evidence that neither proves nor disproves anything. After {@link #SHOWN_MAX} warnings,
     * further ones are only counted.
     */
    void warn(String text) {
        if (++warnings <= SHOWN_MAX) {
            messages.warning(Text.printable(text));
        }
    }

    /**
     * Evaluates the collected evidence: whether it covers all blocks that are due, and whether block timestamps agree
     * with the anchors' times. Call this once, after all evidence has been added.
     */
    void judge() {
        try {
            checkKeyEnds();
        } catch (IOException e) {
            unchecked("the roots of the key list", e);
        }
        for (AuditSource source : sources.values()) {
            Uncounted uncounted = belowThreshold.get(source.kind);
            if (uncounted != null && (source.last == null || source.last.size() < uncounted.size())) {
                warnOfSignatures(uncounted.where(), uncounted.reason());
            }
            if (conflict == null) {
                checkCoverage(source);
                checkTimeGaps(source);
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
            withTimes(this::checkNewestBlockTime);
        }
    }

    /**
     * Checks that the ledger extends the Merkle root at each retired key's last valid block, and that the key list
     * accepts the ledger's newest checkpoint.
     */
    private void checkKeyEnds() throws IOException {
        for (KeyEnd end : trusted.ends()) {
            // Read the block count again, so that an unreadable ledger throws instead of appearing empty.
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
        // Matching roots are not enough, because an attacker's copy may share the history up to a compromised key's
        // last valid block. So also check who signed the newest checkpoint.
        Checkpoint newest = trusted.ends().isEmpty() ? null : ledger.signed();
        String tooLate = newest == null ? null : rejectionReason(trusted.ofAnySigner(), newest);
        if (newest != null
                && tooLate != null
                && rejectionReason(trusted.withoutEnds().ofAnySigner(), newest) == null) {
            report(
                    Verdict.CHANGED,
                    "The history was changed, or this is an older copy: the key list refuses the ledger's newest"
                            + " checkpoint. " + tooLate);
        }
    }

    private static @Nullable String rejectionReason(CheckpointVerifier verifier, Checkpoint checkpoint) {
        try {
            verifier.verify(checkpoint);
            return null;
        } catch (ProofException e) {
            return e.reason();
        }
    }

    private void checkNewestBlockTime() throws IOException {
        Instant dated = timeOf(blocksAtStart - 1);
        if (rules.isAhead(dated, now)) {
            report(
                    Verdict.MISDATED,
                    "The newest block is dated " + seconds(dated) + ", in the future: this machine's clock says "
                            + seconds(now));
        }
    }

    /** Checks that a kind of evidence protects every block that is older than {@code --max-age}. */
    private void checkCoverage(AuditSource source) {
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
        // The operator can falsify block timestamps, and can delay sending checkpoints. So require both the last anchor
        // and the first unanchored block to be recent.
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

    private void checkTimeGaps(AuditSource source) {
        TimeGap ahead = source.ahead;
        if (ahead != null) {
            reportTimeGap(
                    ahead,
                    rules.failsIfAhead(ahead.anchored()),
                    Verdict.MISDATED,
                    "later than its anchor in the " + source.kind + ", of " + seconds(ahead.anchored())
                            + ". A clock that is ahead frees kept values early");
        }
        TimeGap late = source.late;
        if (late != null && source.complete) {
            reportTimeGap(
                    late,
                    rules.failsIfLate(late.anchored(), now),
                    Verdict.UNPROVED,
                    "more than --max-age before its first anchor in the " + source.kind + ", of "
                            + seconds(late.anchored()) + ". It could be rewritten until then");
        }
    }

    private void reportTimeGap(TimeGap gap, boolean fails, Verdict verdict, String relation) {
        String text = "Block " + gap.height() + " is dated " + seconds(gap.dated()) + ", " + relation;
        if (fails && rules.isAhead(gap.dated(), now)) {
            // The block's timestamp is still in the future, and later blocks cannot be dated earlier. So --since cannot
            // excuse the problem yet.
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
        if (stampMemoryProblem != null) {
            String text = "whether the stamps are replaced between two audits: " + stampMemoryProblem;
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
