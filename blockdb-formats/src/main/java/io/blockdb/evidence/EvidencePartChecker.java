package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.RecordChange;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.GrowthProof;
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
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateSearch;
import io.blockdb.proof.StateVerifier;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.Totals;
import io.blockdb.service.Recording;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and checks one part of an evidence file, which is the lines from one ledger's header up to its seal. It hashes
 * each line that it consumes, and finally compares that hash with the seal.
 *
 * <p>Threading: not thread-safe. An instance checks one part.
 */
final class EvidencePartChecker {
    final Coverage.Builder coverage = new Coverage.Builder();

    private final Iterator<String> lines;
    private final Keyring keyring;
    private final MessageDigest digest = EvidenceLineBuffer.sha256();
    private final Evidence.Beginning beginning;
    private final Checkpoint head;
    private final EvidenceSelection selection;
    private final Set<byte[]> shownInStates = new TreeSet<>(Arrays::compareUnsigned);

    /** The lookahead: the next line, which {@link #take} has not consumed yet. Empty at the end of the data. */
    private String line;

    EvidencePartChecker(Iterator<String> lines, Keyring keyring) throws MalformedException {
        this.lines = lines;
        this.keyring = keyring;
        this.line = lines.next();
        this.beginning = beginning(take());
        this.head = beginning.head();
        this.selection = beginning.selection();
    }

    static void require(boolean condition, String problem) throws ProofException {
        if (!condition) {
            throw new ProofException(ProofException.Step.FORM, problem);
        }
    }

    static boolean isBeginning(String line) {
        return line.startsWith("{\"evidence\":");
    }

    boolean isNext(String kind) {
        return line.startsWith("{\"" + kind + "\":");
    }

    /** Consumes and returns the next line, and adds it to the hash that the seal must match. */
    String take() {
        String taken = line;
        digest.update(taken.getBytes(UTF_8));
        digest.update((byte) '\n');
        line = lines.hasNext() ? lines.next() : "";
        return taken;
    }

    static Evidence.Beginning beginning(String line) throws MalformedException {
        JsonReader json = new JsonReader(line);
        int version = IntStream.range(1, EvidenceWriter.VERSION)
                .filter(older -> line.startsWith("{\"evidence\":" + older + ","))
                .findAny()
                .orElse(EvidenceWriter.VERSION);
        json.field('{', "evidence").version("evidence version", version);
        String table = json.field(',', "table").string();
        String kind = json.field(',', "kind").string();
        boolean hasQuestion = version == EvidenceWriter.VERSION
                ? !List.of("key", "prefix").contains(kind)
                : version == AnswerWriter.FIRST_VERSION;
        EvidenceQuestion question = hasQuestion ? EvidenceQuestion.read(table, kind, json) : null;
        boolean oneKey = !hasQuestion && choice(kind, "key", "prefix");
        byte[] key = question == null ? json.field(',', "key").bytes() : new byte[0];
        long shard = json.field(',', "shard").number();
        long shards = json.field(',', "shards").number();
        boolean values = choice(json.field(',', "values").string(), "shown", "withheld");
        long made = json.field(',', "made").number();
        String page = json.field(',', "page").string();
        List<VerifierKey> keys = new ArrayList<>();
        for (String each : json.field(',', "keys").strings()) {
            keys.add(VerifierKey.parse(each));
        }
        Checkpoint head = Checkpoint.parse(json.field(',', "checkpoint").string());
        end(json);
        if (shard >= shards || shards > ShardLayout.SHARDS_MAX) {
            throw new MalformedException("there is no shard " + shard + " of " + shards);
        }
        try {
            if (version == EvidenceWriter.VERSION && question != null && question.filtersOnlyByKind()) {
                // Reject an unknown kind of change. Also reject an empty kind, although the command line tolerates one
                // in a query.
                Stream.of(question.text("kind").split(",", -1)).forEach(RecordChange.Kind::parse);
            }
            EvidenceSelection selection = new EvidenceSelection(TableName.of(table), oneKey, key);
            return new Evidence.Beginning(
                    selection,
                    (int) shard,
                    (int) shards,
                    values,
                    made,
                    Hash.parse(page),
                    keys,
                    head,
                    version,
                    question);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static boolean choice(String found, String yes, String no) throws MalformedException {
        if (!found.equals(yes) && !found.equals(no)) {
            throw new MalformedException("expected '" + yes + "' or '" + no + "' in the first line of a part");
        }
        return found.equals(yes);
    }

    static void end(JsonReader json) throws MalformedException {
        json.expect('}');
        json.end();
    }

    Evidence.Part check() throws MalformedException, ProofException {
        CheckpointVerifier trusted = keyring.of(head.origin().ledgerId());
        trusted.verify(head);
        require(!selection.oneKey() || isOfThisShard(selection.key()), "the record belongs to another shard");
        Bounds bounds = beginning.version() >= AnswerWriter.FIRST_VERSION ? new Bounds(this, beginning) : null;
        long end = bounds == null ? head.treeSize() : bounds.end;
        Recording recording = beginning.tellsOfBreaks() ? RecordingLine.read(take()) : null;
        AnswerChecker answer = bounds == null || beginning.question() == null
                ? null
                : new AnswerChecker(this, keyring, beginning, bounds);
        List<Evidence.Revision> revisions = revisions(end);
        if (answer != null) {
            answer.entries(revisions);
        }
        Map<String, String> names = new HashMap<>();
        while (isNext("author")) {
            JsonReader json = new JsonReader(take());
            names.put(
                    json.field('{', "author").string(), json.field(',', "name").string());
            end(json);
        }
        Answer.Period period = answer == null ? null : answer.completeness(revisions);
        Coverage covered = answer == null ? completeness(revisions, end) : answer.coverage();
        List<RevealedKey> shownKeys =
                shownInStates.stream().map(RevealedKey::in).toList();
        List<Evidence.Anchor> anchors = new ArrayList<>();
        while (isNext("anchor")) {
            anchors.add(anchor(new JsonReader(take())));
        }
        VerifierKey sealer = seal();
        return new Evidence.Part(
                beginning,
                revisions,
                names,
                end,
                bounds == null ? null : bounds.layout,
                covered,
                recording,
                shownKeys,
                anchors,
                sealer,
                trusted.endOf(sealer),
                period);
    }

    private List<Evidence.Revision> revisions(long end) throws MalformedException, ProofException {
        List<Evidence.Revision> revisions = new ArrayList<>();
        for (long last = -1; isNext("record"); ) {
            Evidence.Revision revision = revision(new JsonReader(take()));
            ProvedEntry entry = revision.entry();
            require(entry.sequence() > last, "the entries are not in the order of the ledger");
            require(entry.height() < end, "entry " + entry.sequence() + " does not belong to the period");
            last = entry.sequence();
            coverage.dated(entry.height(), entry.timestamp());
            revisions.add(revision);
        }
        return revisions;
    }

    /**
     * Checks that a receipt proves the given key of a system table, with its value, under the part's checkpoint.
     * Returns the entry.
     */
    ProvedEntry systemEntry(Receipt receipt, TableName table, byte[] key) throws ProofException {
        ProvedEntry entry = ReceiptVerifier.verifyUnder(receipt, head);
        require(
                entry.table().equals(table) && Arrays.equals(entry.key(), key) && entry.value() != null,
                "entry " + entry.sequence() + " does not show the expected value in " + table);
        return entry;
    }

    private boolean isOfThisShard(byte[] key) {
        return ShardLayout.shardOf(selection.table(), key, beginning.shards()) == beginning.shard();
    }

    private Evidence.Revision revision(JsonReader json) throws MalformedException, ProofException {
        String key = json.field('{', "record").stringOrNull();
        String text = json.field(',', "text").stringOrNull();
        byte[] salt = json.field(',', "salt").acceptNull() ? null : json.bytes();
        Receipt receipt = json.field(',', "receipt").receipt();
        Receipt erasure = json.field(',', "erasure").acceptNull() ? null : json.receipt();
        end(json);
        String which = "entry " + receipt.sequence();
        require((text == null) == (salt == null) && (text == null || receipt.value() == null), which + " was changed");
        ProvedEntry entry;
        try {
            entry = ReceiptVerifier.verifyUnder(
                    text == null || salt == null ? receipt : receipt.withValue(text.getBytes(UTF_8), salt), head);
        } catch (ProofException e) {
            throw new ProofException(e.step(), which + ": " + e.reason());
        }
        require(key == null || Arrays.equals(key.getBytes(UTF_8), entry.key()), which + " has another key");
        require(
                entry.table().equals(selection.table())
                        && selection.range().contains(entry.key())
                        && isOfThisShard(entry.key()),
                which + " does not belong to the records of this file");
        require(beginning.values() || entry.value() == null, which + " has a value, but the file withholds values");
        return new Evidence.Revision(
                entry, erasure(erasure, entry, EntryLeaf.parse(receipt.entry(), 0, receipt.entry().length)));
    }

    private @Nullable ProvedEntry erasure(@Nullable Receipt receipt, ProvedEntry erased, EntryLeaf leaf)
            throws ProofException {
        if (receipt == null) {
            return null;
        }
        ProvedEntry entry = ReceiptVerifier.verifyUnder(receipt, head);
        require(
                entry.table().equals(SystemTables.ERASURES)
                        && Arrays.equals(entry.key(), EvidenceWriter.erasureKey(erased.sequence()))
                        && (entry.value() != null || (beginning.version() > 1 && !entry.deletion()))
                        && erased.value() == null
                        && leaf.saltLength() > 0,
                "entry " + entry.sequence() + " is not the erasure of entry " + erased.sequence());
        coverage.reliesOn(entry.height());
        return entry;
    }

    /**
     * Checks the completeness of whole histories, and returns what is proved. If the part has state proofs, they must
     * find exactly the revisions that have receipts.
     */
    private Coverage completeness(List<Evidence.Revision> revisions, long end)
            throws MalformedException, ProofException {
        Totals totals = beginning.tellsOfBreaks() && isNext("totals") ? totalsAt(end) : null;
        if (!isNext("state")) {
            return coverage.build(Coverage.Proves.NOTHING, end);
        }
        Map<Long, byte[]> shown = new HashMap<>();
        revisions.forEach(
                each -> shown.put(each.entry().sequence(), each.entry().key()));
        StateQuestion question;
        try {
            question = selection.question(end);
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        long proved = end;
        while (question != null) {
            ProvedState page = statePage(question);
            if (totals == null || page.root().entries() < totals.entries()) {
                // Blocks after the table's root are not proved, since only the signers' confirmation covers them.
                proved = Math.min(proved, page.root().blocks());
            }
            for (ProvedRevision found : page.revisions()) {
                require(
                        Arrays.equals(shown.remove(found.sequence()), found.key()),
                        "an entry is missing: the table has entry " + found.sequence() + ", and the file does not");
            }
            question = page.nextQuestion().orElse(null);
        }
        require(shown.isEmpty(), "the proof of state lacks an entry that has a receipt");
        return coverage.build(Coverage.Proves.WRITES, proved);
    }

    private Totals totalsAt(long end) throws MalformedException, ProofException {
        ReceiptPair both = new ReceiptPair(this, beginning, "totals");
        Totals unused = both.totalsAt(1, both.older);
        return both.totalsAt(end, both.newer);
    }

    /**
     * Reads and checks the next page of a state proof, and the consistency proof between that page's checkpoint and the
     * checkpoint of this part of the file.
     */
    ProvedState statePage(StateQuestion question) throws MalformedException, ProofException {
        require(isNext("state"), "the last pages of the proof of state are missing");
        StateProof proof = StateProof.parse(take().getBytes(UTF_8));
        ProvedState page = StateVerifier.verify(proof, question, keyring);
        StateSearch.shownBy(proof, question, page.at()).forEach(shownInStates::add);
        GrowthProof growth = GrowthProof.parse(take().getBytes(UTF_8));
        if (beginning.tellsOfBreaks()) {
            growth.verify(page.checkpoint(), head);
        } else {
            growth.verify(head, page.checkpoint());
        }
        coverage.reliesOn(proof.receipt().height());
        require(
                page.root().shard() == beginning.shard() && page.root().shards() == beginning.shards(),
                "the proof of state comes from another shard");
        return page;
    }

    private Evidence.Anchor anchor(JsonReader json) throws MalformedException, ProofException {
        Checkpoint anchored = Checkpoint.parse(json.field('{', "anchor").string());
        List<Hash> path = json.field(',', "proof").hashes();
        Map<String, Long> accepted = new LinkedHashMap<>();
        json.field(',', "accepted").expect('[');
        if (!json.accept(']')) {
            do {
                accepted.put(
                        json.field('{', "name").string(),
                        json.field(',', "time").number());
                json.expect('}');
            } while (json.accept(','));
            json.expect(']');
        }
        end(json);
        require(anchored.treeSize() <= head.treeSize(), "an anchor has more blocks than the file");
        new GrowthProof(new ConsistencyProof(anchored.treeSize(), head.treeSize(), path), null).verify(anchored, head);
        return new Evidence.Anchor(anchored, accepted);
    }

    private VerifierKey seal() throws MalformedException, ProofException {
        require(isNext("seal"), "the seal is missing, or a line is out of place");
        JsonReader json = new JsonReader(line);
        Checkpoint seal = Checkpoint.parse(json.field('{', "seal").string());
        end(json);
        require(
                seal.isSealOf(head, Hash.of(digest.digest())),
                "the data is not what was sealed: something was changed, added or removed");
        CheckpointVerifier member = keyring.of(head.origin().ledgerId()).ofAnySigner();
        try {
            member.verify(seal);
        } catch (ProofException e) {
            throw new ProofException(
                    e.step(),
                    "none of the keys has signed the seal. In a cluster, give the keys of all members. " + e.reason());
        }
        return member.signersOf(seal).get(0);
    }
}
