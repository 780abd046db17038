package io.blockdb.evidence;

import static io.blockdb.evidence.EvidencePartChecker.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.InclusionProof;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the lines that a part has only in version 3, by the steps of docs/evidence-questions.md. Its caller reads the others.
 *
 * <p>Threading: one thread; used once.
 */
final class AnswerChecker {
    private final EvidencePartChecker part;
    private final Keyring keyring;
    private final Evidence.Beginning beginning;
    private final EvidenceQuestion question;
    private final Checkpoint head;
    private final long start;
    private final long end;
    private final Map<Long, Long> blockTimes = new HashMap<>();
    private final @Nullable ShardLayout layout;
    private final List<ProvedEntry> writes = new ArrayList<>();
    private final Set<Long> listed = new HashSet<>();

    /** Reads and checks the bounds. */
    AnswerChecker(EvidencePartChecker part, Keyring keyring, Evidence.Beginning beginning)
            throws MalformedException, ProofException {
        this.part = part;
        this.keyring = keyring;
        this.beginning = beginning;
        this.question = Objects.requireNonNull(beginning.question());
        this.head = beginning.head();
        JsonReader json = new JsonReader(part.take());
        this.start = json.field('{', "start").number();
        this.end = json.field(',', "end").number();
        require(1 <= start && start <= end && end <= head.treeSize(), "the period is not within the checkpoint");
        headers(json.field(',', "headers"));
        this.layout = layout(json.field(',', "layout").acceptNull() ? null : json.receipt());
        EvidencePartChecker.end(json);
        require(
                question.from() == null ? start == 1 : isBound(question.from(), start),
                "the period begins with block " + start + ", which is not what the question says");
        require(
                isBound(question.to(), end),
                "the period ends with block " + (end - 1) + ", which is not what the question says");
    }

    private void headers(JsonReader json) throws MalformedException, ProofException {
        for (long height : AnswerWriter.headerHeights(start, end, head)) {
            json.expect(blockTimes.isEmpty() ? '[' : ',');
            byte[] bytes = json.field('{', "header").bytes();
            BlockHeader header = BlockHeader.parse(bytes, 0, bytes.length);
            InclusionProof path = new InclusionProof(
                    height, head.treeSize(), json.field(',', "block_path").hashes());
            json.expect('}');
            require(
                    header.height() == height
                            && header.ledgerId().equals(head.origin().ledgerId())
                            && path.proves(header.hash(), head.root()),
                    "the header of block " + height + " is not in the checkpoint");
            blockTimes.put(height, header.timestamp());
        }
        json.expect(']');
    }

    private long timeOf(long height) {
        return Objects.requireNonNull(blockTimes.get(height));
    }

    private boolean isBound(@Nullable String moment, long bound) {
        ReadPoint point = EvidenceQuestion.point(moment);
        Cut cut = point.cut();
        Long time = point.micros();
        if (cut != null) {
            return cut.heights().size() == beginning.shards() && cut.height(beginning.shard()) + 1 == bound;
        }
        boolean last = bound == head.treeSize();
        return time == null ? last : (bound == 1 || timeOf(bound - 1) <= time) && (last || timeOf(bound) > time);
    }

    private @Nullable ShardLayout layout(@Nullable Receipt receipt) throws MalformedException, ProofException {
        if (receipt == null) {
            require(beginning.shards() == 1, "the layout of the shards is missing");
            return null;
        }
        ShardLayout proved = ShardLayout.parse(value(receipt, ShardLayout.TABLE, ShardLayout.KEY));
        require(
                proved.count() == beginning.shards()
                        && proved.ledger(beginning.shard()).equals(head.origin().ledgerId()),
                "the layout has other shards than the file");
        return proved;
    }

    /** The proved value of an entry of a system table. */
    private byte[] value(Receipt receipt, TableName table, String key) throws ProofException {
        ProvedEntry entry = ReceiptVerifier.verifyUnder(receipt, head);
        require(
                entry.table().equals(table) && Arrays.equals(entry.key(), key.getBytes(UTF_8)) && entry.value() != null,
                "entry " + entry.sequence() + " does not show the value of '" + key + "' in " + table);
        return Objects.requireNonNull(entry.value());
    }

    private boolean isInPeriod(@Nullable ProvedEntry entry) {
        return entry != null && entry.height() >= start && entry.height() < end;
    }

    /** Checks that the entries belong to the period, and reads which of them are rows. */
    void entries(List<Evidence.Revision> revisions) throws MalformedException, ProofException {
        for (List<Evidence.Revision> history : Answer.byKey(revisions).values()) {
            require(
                    question.kind() != EvidenceQuestion.Kind.FIND
                            || (history.size() == 1 && !history.get(0).entry().deletion()),
                    "a record that was found must have one entry, which is no delete");
            for (int i = 0; i < history.size(); i++) {
                ProvedEntry entry = history.get(i).entry();
                ProvedEntry erasure = history.get(i).erasure();
                boolean replacedBefore =
                        i + 1 < history.size() && history.get(i + 1).entry().height() < start;
                require(
                        entry.height() < end && (!replacedBefore || isInPeriod(erasure)),
                        "entry " + entry.sequence() + " does not belong to the period");
                Stream.of(entry, erasure).filter(this::isInPeriod).forEach(each -> listed.add(each.sequence()));
                if (isInPeriod(entry)) {
                    writes.add(entry);
                }
            }
        }
        if (question.listsEntries()) {
            JsonReader json = new JsonReader(part.take());
            List<Long> matching = json.field('{', "listed").list(JsonReader::number);
            EvidencePartChecker.end(json);
            listed.retainAll(new HashSet<>(matching));
            require(
                    matching.equals(listed.stream().sorted().toList()),
                    "the listed entries are not among those of the period, in their order");
        }
    }

    /** Reads the count, the roots and the proofs of state. */
    Answer.Period completeness(List<Evidence.Revision> revisions) throws MalformedException, ProofException {
        boolean hasPeriod = question.kind() != EvidenceQuestion.Kind.FIND;
        Answer.Count count = hasPeriod && part.isNext("count") ? count() : null;
        Answer.Roots roots = hasPeriod && part.isNext("roots") ? roots(count) : null;
        // Without the states, roots would give a check mark to a file with an older value as "before".
        boolean hasStates = roots != null
                || part.isNext("state")
                || revisions.isEmpty()
                || question.provedAt(start, end).isEmpty();
        if (hasStates) {
            for (List<Evidence.Revision> history : Answer.byKey(revisions).values()) {
                for (long blocks : question.provedAt(start, end)) {
                    state(history, blocks);
                }
            }
        }
        long shown = writes.stream()
                .filter(write -> listed.contains(write.sequence()))
                .count();
        return new Answer.Period(
                start, end, timeOf(start - 1), timeOf(end - 1), layout, listed, shown, count, roots, hasStates);
    }

    private Answer.Count count() throws MalformedException, ProofException {
        JsonReader json = new JsonReader(part.take());
        Checkpoint note = Checkpoint.parse(json.field('{', "count").string());
        EvidencePartChecker.end(json);
        EntryCount count = EntryCount.in(note);
        long counted = count == null ? 0 : count.entries();
        require(
                note.treeSize() == head.treeSize()
                        && note.root().equals(head.root())
                        && new EntryCount(EntryCount.hashOf(question.table()), start, end, counted).equals(count),
                "the count is about another history, table or period");
        CheckpointVerifier trusted = keyring.of(head.origin().ledgerId());
        int signers = trusted.countSigners(note);
        if (signers >= keyring.threshold()) {
            trusted.verify(note);
        }
        String numbers = "the signers have counted " + counted + ", and the file has " + writes.size();
        require(writes.size() <= counted, "the count of the writes is false: " + numbers);
        require(writes.size() == counted || !question.filters().isEmpty(), "a write is missing: " + numbers);
        return new Answer.Count(counted, signers >= keyring.threshold() ? signers : 0);
    }

    private Answer.Roots roots(Answer.@Nullable Count count) throws MalformedException, ProofException {
        JsonReader json = new JsonReader(part.take());
        json.field('{', "roots").expect('[');
        Receipt older = json.acceptNull() ? null : json.receipt();
        json.expect(',');
        Receipt newer = json.receipt();
        json.expect(']');
        EvidencePartChecker.end(json);
        StateRoot first = older == null ? null : root(older);
        StateRoot second = root(newer);
        long from = first == null ? 1 : first.blocks();
        long between = second.entries() - (first == null ? 0 : first.entries());
        require(
                from <= start && from <= second.blocks(),
                "the first root is not from before the period and the second root");
        require(
                count == null || from < start || second.blocks() > end || between <= count.writes(),
                "the count of the writes is false: the roots show at least " + between);
        return new Answer.Roots(
                from,
                second.blocks(),
                Math.max(newer.height(), older == null ? 0 : older.height()),
                between == writes.size() && writes.stream().allMatch(write -> write.height() < second.blocks()));
    }

    private StateRoot root(Receipt receipt) throws MalformedException, ProofException {
        StateRoot root =
                StateRoot.parse(value(receipt, StateRoot.TABLE, question.table().toString()));
        require(
                root.shard() == beginning.shard() && root.shards() == beginning.shards(),
                "a root comes from another shard");
        return root;
    }

    /** The proof must find the record's newest entry that the file has among the first blocks. */
    private void state(List<Evidence.Revision> history, long blocks) throws MalformedException, ProofException {
        ProvedEntry oldest = history.get(0).entry();
        ProvedState state =
                part.statePage(StateQuestion.key(question.table(), oldest.key()).at(blocks));
        List<Long> shown = history.stream()
                .map(Evidence.Revision::entry)
                .filter(entry -> entry.height() < blocks)
                .map(ProvedEntry::sequence)
                .max(Long::compare)
                .stream()
                .toList();
        List<Long> found =
                state.revisions().stream().map(ProvedRevision::sequence).toList();
        require(
                state.nextQuestion().isEmpty() && found.equals(shown),
                "after block " + (blocks - 1) + ", the newest entry of a record was " + found + ", but the file shows "
                        + shown);
    }
}
