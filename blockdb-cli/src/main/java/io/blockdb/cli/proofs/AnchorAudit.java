package io.blockdb.cli.proofs;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.proofs.AuditResult.DatedCheckpoint;
import io.blockdb.cli.proofs.AuditResult.Source;
import io.blockdb.cli.proofs.AuditResult.Verdict;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ProofException;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Holds one ledger against checkpoints from outside. Any checkpoint counts against the ledger, because a key may have
 * been rotated since the auditor got it. Only one with the trusted signatures counts for it.
 *
 * <p>Threading: one thread at a time.
 */
final class AnchorAudit {
    private static final int WARNINGS_MAX = 10;

    private final AuditedLedger ledger;
    private final CheckpointVerifier trusted;
    private final ErrorOutput messages;
    private final Map<String, Source> sources = new LinkedHashMap<>();
    private final Set<String> expected = new LinkedHashSet<>();

    private long blocks;
    private @Nullable Checkpoint conflict;
    private String problem = "";
    private long warnings;

    AnchorAudit(AuditedLedger ledger, CheckpointVerifier trusted, ErrorOutput messages) throws IOException {
        this.ledger = ledger;
        this.trusted = trusted;
        this.messages = messages;
        this.blocks = ledger.blocks();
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

    /** The audit fails unless this kind of evidence proves something. */
    void expect(String source) {
        expected.add(source);
    }

    /** Compares, and counts the checkpoint as evidence. */
    void add(String source, String where, Checkpoint checkpoint, @Nullable Instant time) throws IOException {
        if (compare(where, checkpoint) && checkpoint.treeSize() > 0) {
            try {
                trusted.verify(checkpoint);
            } catch (ProofException e) {
                warn(where + " does not count: " + e.reason() + ". After a rotation, add the new key to --key");
                return;
            }
            Source before = sources.get(source);
            DatedCheckpoint mark = new DatedCheckpoint(checkpoint, time);
            sources.put(source, before == null ? Source.of(source, mark) : before.with(mark));
        }
    }

    /** Whether the ledger continues a checkpoint. If not, it is convicted. */
    boolean compare(String where, Checkpoint checkpoint) throws IOException {
        if (!checkpoint.origin().equals(trusted.origin())) {
            warn(where + " belongs to another ledger, " + checkpoint.origin());
            return false;
        }
        long size = checkpoint.treeSize();
        if (conflict != null && size >= conflict.treeSize()) {
            return false;
        }
        if (size > blocks) {
            ledger.refresh();
            blocks = ledger.blocks();
        }
        if (size <= blocks && ledger.continues(checkpoint)) {
            return true;
        }
        conflict = checkpoint;
        problem = "The history was changed: " + where + " covers " + CountFormat.format(size, "block") + ", and "
                + (size > blocks ? "the ledger has only " + CountFormat.format(blocks) : "the ledger has others")
                + (isTrusted(checkpoint) ? "" : ". That checkpoint lacks the signatures of --key");
        return false;
    }

    private boolean isTrusted(Checkpoint checkpoint) {
        try {
            trusted.verify(checkpoint);
            return true;
        } catch (ProofException e) {
            return false;
        }
    }

    /** Reports something that proves nothing either way. */
    void warn(String text) {
        if (++warnings <= WARNINGS_MAX) {
            messages.warning(Text.printable(text));
        }
    }

    /** @param due a kind of evidence that lacks blocks must be newer than this */
    AuditResult finish(Instant due) throws IOException {
        if (warnings > WARNINGS_MAX) {
            messages.warning("and " + CountFormat.format(warnings - WARNINGS_MAX) + " more");
        }
        List<Source> found = List.copyOf(sources.values());
        if (conflict != null) {
            return new AuditResult(id(), Verdict.CHANGED, problem, blocks, found, conflict, ledger.signed());
        }
        String gap = gap(due);
        return new AuditResult(
                id(), gap.isEmpty() ? Verdict.UNCHANGED : Verdict.UNPROVED, gap, blocks, found, null, null);
    }

    /** The clock of the ledger is the operator's, so only the times of the anchors count. */
    private String gap(Instant due) {
        for (String name : expected) {
            Source source = sources.get(name);
            if (source == null) {
                return "Nothing is proved by the " + name + ": there is no valid checkpoint of this ledger";
            }
            DatedCheckpoint last = source.last();
            if (last.height() + 1 < blocks && last.time() != null && last.time().isBefore(due)) {
                return "Nothing after block " + last.height() + " is proved by the " + name
                        + ", and that checkpoint is older than --max-age";
            }
        }
        return sources.isEmpty() ? "Nothing is proved: no --checkpoint belongs to this ledger" : "";
    }
}
