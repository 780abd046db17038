package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.batch;
import static io.blockdb.server.grpc.GrpcClient.bytes;
import static io.blockdb.server.grpc.GrpcClient.get;
import static io.blockdb.server.grpc.GrpcClient.operation;
import static io.blockdb.server.grpc.GrpcClient.put;
import static io.blockdb.server.grpc.GrpcClient.refusal;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.blockdb.base.TableName;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateVerifier;
import io.blockdb.proof.VerifierKey;
import io.blockdb.server.grpc.GrpcClient.Exchange;
import io.blockdb.v1.AlterTableRequest;
import io.blockdb.v1.AlterTableResponse;
import io.blockdb.v1.BatchRequest;
import io.blockdb.v1.BatchResponse;
import io.blockdb.v1.ChangeKind;
import io.blockdb.v1.ChangedRecord;
import io.blockdb.v1.Commit;
import io.blockdb.v1.Condition;
import io.blockdb.v1.CreateTableRequest;
import io.blockdb.v1.CreateTableResponse;
import io.blockdb.v1.DeleteRequest;
import io.blockdb.v1.Detail;
import io.blockdb.v1.DiffRequest;
import io.blockdb.v1.DiffResponse;
import io.blockdb.v1.Entry;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.FindResponse;
import io.blockdb.v1.GetBundleRequest;
import io.blockdb.v1.GetBundleResponse;
import io.blockdb.v1.GetCheckpointsRequest;
import io.blockdb.v1.GetCheckpointsResponse;
import io.blockdb.v1.GetConsistencyProofRequest;
import io.blockdb.v1.GetConsistencyProofResponse;
import io.blockdb.v1.GetReceiptRequest;
import io.blockdb.v1.GetReceiptResponse;
import io.blockdb.v1.GetRequest;
import io.blockdb.v1.GetResponse;
import io.blockdb.v1.GetStateProofRequest;
import io.blockdb.v1.GetStateProofResponse;
import io.blockdb.v1.HistoryRequest;
import io.blockdb.v1.HistoryResponse;
import io.blockdb.v1.Hold;
import io.blockdb.v1.KeyRange;
import io.blockdb.v1.ListHoldsRequest;
import io.blockdb.v1.ListHoldsResponse;
import io.blockdb.v1.ListTablesRequest;
import io.blockdb.v1.ListTablesResponse;
import io.blockdb.v1.PlaceHoldRequest;
import io.blockdb.v1.Policy;
import io.blockdb.v1.PutRequest;
import io.blockdb.v1.PutResponse;
import io.blockdb.v1.ReadOptions;
import io.blockdb.v1.ReleaseHoldRequest;
import io.blockdb.v1.ResolveTransactionRequest;
import io.blockdb.v1.ResolveTransactionResponse;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import io.blockdb.v1.StreamWriteRequest;
import io.blockdb.v1.StreamWriteResponse;
import io.blockdb.v1.Table;
import io.blockdb.v1.TransactRequest;
import io.blockdb.v1.TransactResponse;
import io.blockdb.v1.WatchRequest;
import io.blockdb.v1.WatchResponse;
import io.grpc.Status.Code;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** What gRPC does on every kind of server. Each test has its own table. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
abstract class GrpcContract {
    GrpcClient client;

    private String versioned(String name) {
        client.call(CreateTableRequest.newBuilder().setName(name).setPolicy(Policy.POLICY_VERSIONED));
        return name;
    }

    private Commit write(PutRequest.Builder put) {
        return client.call(put, PutResponse.parser()).getCommit();
    }

    private Entry read(GetRequest.Builder get) {
        return client.call(get, GetResponse.parser()).getEntry();
    }

    private String value(String table, String key) {
        return read(get(table, key)).getValue().toStringUtf8();
    }

    @Test
    void keysAndValuesAreAnyBytes() throws IOException {
        ByteString key = ByteString.copyFrom(new byte[] {0, -1, '/', '.'});
        ByteString large = ByteString.copyFrom(new byte[3 << 20]).concat(key);
        Commit commit = write(PutRequest.newBuilder().setKey(key).setValue(large));
        write(put("", "empty", ""));

        Entry entry = read(GetRequest.newBuilder().setKey(key));

        assertEquals(large, entry.getValue());
        assertEquals(
                List.of(
                        "default",
                        commit.getLedgerId(),
                        commit.getSequence(),
                        commit.getBlockHash(),
                        commit.getTimestamp()),
                List.of(
                        entry.getTable(),
                        entry.getLedgerId(),
                        entry.getSequence(),
                        entry.getBlockHash(),
                        entry.getTimestamp()));
        assertTrue(read(get("", "empty")).hasValue());
        assertEquals(
                "key 'grüße 100%' not found",
                refusal(Code.NOT_FOUND, () -> read(get("", "grüße 100%"))).getMessage());
    }

    @Test
    void aRefusedWriteSaysWhyAndChangesNothing() throws IOException {
        String table = versioned("conditions");
        Commit first = write(put(table, "a", "1").setIfAbsent(true));
        write(put("once", "a", "1"));

        assertTrue(write(put("once", "a", "1")).getExisting());
        assertEquals(
                "DUPLICATE_KEY",
                refusal(Code.ALREADY_EXISTS, () -> write(put("once", "a", "2"))).getCode());
        Condition.Builder stale =
                Condition.newBuilder().setTable(table).setKey(bytes("a")).setIfSequence(first.getSequence() + 1);
        io.blockdb.v1.Error conflict =
                refusal(Code.ABORTED, () -> client.call(batch(table, 0, 9, "v").addConditions(stale)));
        assertEquals("CONDITION_FAILED", conflict.getReason());
        assertFalse(conflict.getRetrySafe());
        assertEquals(first.getSequence(), conflict.getCurrent().getIfSequence());
        refusal(Code.ABORTED, () -> write(put(table, "a", "2").setIfAbsent(true)));
        assertTrue(refusal(
                        Code.INVALID_ARGUMENT,
                        () -> client.call(batch(table, 0, 3, "v").addOperations(operation(table, "", "v"))))
                .getMessage()
                .startsWith("operation 3: "));
        refusal(Code.NOT_FOUND, () -> read(get(table, "k00000")));

        client.call(batch(table, 0, 9, "v").addConditions(conflict.getCurrent()));
        client.call(
                DeleteRequest.newBuilder().setTable(table).setKey(bytes("a")).setIfSequence(first.getSequence()));
        assertEquals("v", value(table, "k00008"));
        refusal(Code.NOT_FOUND, () -> read(get(table, "a")));
    }

    @Test
    void aHistoryHasEveryRevisionOnceAndThePastCanBeRead() throws IOException {
        String table = versioned("history");
        String filler = "x".repeat(100_000);
        Commit first = write(put(table, "k", "first").setRequestId("once"));
        assertEquals(
                first.getSequence(),
                write(put(table, "k", "first").setRequestId("once")).getSequence());
        for (int i = 0; i < 3; i++) {
            write(put(table, "k", filler).setTtlSeconds(3600));
        }
        client.call(DeleteRequest.newBuilder().setTable(table).setKey(bytes("k")));

        List<HistoryResponse> messages = client.start(
                        HistoryRequest.newBuilder().setTable(table).setKey(bytes("k")), HistoryResponse.parser())
                .rest();

        List<Entry> all = messages.stream()
                .flatMap(message -> message.getEntriesList().stream())
                .toList();
        assertTrue(messages.size() > 1);
        assertEquals(
                List.of(false, false, false, false, true),
                all.stream().map(Entry::getDeleted).toList());
        assertEquals(
                List.of(false, true, true, true, false),
                all.stream().map(entry -> entry.getExpiresAt() > 0).toList());
        assertEquals(
                bytes("first"),
                read(get(table, "k").setOptions(ReadOptions.newBuilder().setAt(Long.toString(first.getHeight()))))
                        .getValue());
        refusal(
                Code.NOT_FOUND,
                () -> client.call(HistoryRequest.newBuilder().setTable(table).setKey(bytes("never"))));
    }

    private List<String> keys(List<ScanResponse> messages) {
        return messages.stream()
                .flatMap(message -> message.getEntriesList().stream())
                .map(entry -> entry.getKey().toStringUtf8())
                .toList();
    }

    private static List<String> numbered(IntStream numbers) {
        return numbers.mapToObj("k%05d"::formatted).toList();
    }

    @Test
    void aScanShowsOneMomentInManyMessages() {
        String table = versioned("scan");
        client.call(batch(table, 0, 2_500, "v".repeat(200)));
        ScanRequest.Builder scan = ScanRequest.newBuilder().setTable(table);

        Exchange<ScanResponse> exchange = client.start(scan, ScanResponse.parser());
        List<ScanResponse> all = new ArrayList<>(List.of(exchange.next()));
        write(put(table, "later", "v"));
        all.addAll(exchange.rest());

        assertEquals(numbered(IntStream.range(0, 2_500)), keys(all));
        scan.setOptions(ReadOptions.newBuilder().setAt(all.get(0).getAt()))
                .setReverse(true)
                .setLimit(1_200)
                .setDetail(Detail.DETAIL_KEY);
        List<ScanResponse> back = client.start(scan, ScanResponse.parser()).rest();
        assertEquals(numbered(IntStream.range(0, 1_200).map(i -> 2_499 - i)), keys(back));
        assertFalse(back.get(0).getEntries(0).hasValue());
        scan.setReverse(false).setRange(KeyRange.newBuilder().setPrefix(bytes("k0001")));
        assertEquals(
                numbered(IntStream.range(10, 20)),
                keys(client.start(scan, ScanResponse.parser()).rest()));
    }

    @Test
    void aDiffListsAndSums() throws IOException {
        client.call(CreateTableRequest.newBuilder().setName("diff").setPolicy(Policy.POLICY_VERSIONED));
        client.call(batch("diff", 0, 10, "{\"n\":1}"));
        DiffRequest.Builder diff = DiffRequest.newBuilder().setTable("diff");
        diff.setSince(client.call(diff, DiffResponse.parser()).getAt());
        client.call(batch("diff", 5, 1_200, "{\"n\":0.5}"));

        List<ChangedRecord> changes = client.start(diff.clone().setLimit(1_100), DiffResponse.parser()).rest().stream()
                .flatMap(message -> message.getChangesList().stream())
                .toList();
        DiffResponse totals = client.call(diff.addKinds("changed").setSum("n"), DiffResponse.parser());

        assertEquals(
                numbered(IntStream.range(5, 1_105)),
                changes.stream().map(change -> change.getKey().toStringUtf8()).toList());
        assertEquals("{\"n\":1}", changes.get(4).getBefore().getValue().toStringUtf8());
        assertEquals("0.5", changes.get(4).getFields(0).getAfter());
        assertEquals(ChangeKind.CHANGE_KIND_ADDED, changes.get(5).getKind());
        assertEquals(5, totals.getCountsOrThrow("changed"));
        assertEquals("2.5", totals.getSums(0).getAfter());
    }

    @Test
    void aSearchListsCountsAndSums() throws IOException {
        String filler = ",\"text\":\"" + "x".repeat(200) + "\"}";
        client.call(batch("find", 0, 1_500, "{\"city\":\"Ba\\\"sel\",\"amount\":0.10" + filler));
        client.call(batch("find", 1_500, 1_600, "{\"city\":\"Bern\",\"amount\":\"many\"" + filler));
        FindRequest.Builder find = FindRequest.newBuilder().setTable("find");

        List<io.blockdb.v1.Hit> hits =
                client
                        .start(find.clone().setWhere("amount > 0").setFields("city"), FindResponse.parser())
                        .rest()
                        .stream()
                        .flatMap(message -> message.getHitsList().stream())
                        .toList();
        FindResponse sums = client.call(find.clone().setGroupBy("city").setSum("amount"), FindResponse.parser());

        assertEquals(
                numbered(IntStream.range(0, 1_500)),
                hits.stream()
                        .map(hit -> hit.getEntry().getKey().toStringUtf8())
                        .sorted()
                        .toList());
        assertEquals(Map.of("city", "\"Ba\\\"sel\""), hits.get(1_499).getFieldsMap());
        assertTrue(sums.getGroups(0).getValuesMap().containsValue("150.00"), sums::toString);
        assertEquals(100, sums.getGaps(0).getUnreadable());
        assertEquals(
                100,
                client.call(find.clone().setWhere("city = \"Bern\"").setCount(true), FindResponse.parser())
                        .getCount());
        assertEquals(
                7, client.call(find.clone().setLimit(7), FindResponse.parser()).getHitsCount());
        assertTrue(refusal(Code.INVALID_ARGUMENT, () -> client.call(find.setWhere("city ==")))
                .getMessage()
                .startsWith("where: "));
    }

    @Test
    void aStreamOfWritesIsAnsweredInOrderAndKeepsTheOrderOfAKey() {
        String table = versioned("stream");
        Exchange<StreamWriteResponse> stream =
                client.open(GrpcClient.SERVICE + "StreamWrite", StreamWriteResponse.parser());
        for (int i = 0; i < 100; i++) {
            BatchRequest.Builder batch = batch(table, i, i + 1, "v");
            if (i % 5 == 0) {
                batch.addOperations(operation(table, "hot", Integer.toString(i)));
            }
            stream.send(StreamWriteRequest.newBuilder()
                    .setBatch(i % 10 == 7 ? batch.addOperations(operation("_tx", "k", "v")) : batch));
        }

        List<StreamWriteResponse> answers = stream.end().rest();

        assertEquals(100, answers.size());
        for (int i = 0; i < 100; i++) {
            assertEquals(i % 10 == 7 ? "INVALID" : "", answers.get(i).getError().getCode());
            if (i % 10 != 7) {
                assertEquals(
                        read(get(table, "k%05d".formatted(i))).getSequence(),
                        answers.get(i).getCommit().getSequence());
            }
        }
        assertEquals(
                IntStream.range(0, 20)
                        .mapToObj(i -> bytes(Integer.toString(5 * i)))
                        .toList(),
                client
                        .call(
                                HistoryRequest.newBuilder().setTable(table).setKey(bytes("hot")),
                                HistoryResponse.parser())
                        .getEntriesList()
                        .stream()
                        .map(Entry::getValue)
                        .toList());
    }

    private static WatchResponse nextEntry(Exchange<WatchResponse> watch) {
        return Stream.generate(watch::next)
                .filter(WatchResponse::hasEntry)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aWatchContinuesAfterItsLastEvent() throws IOException {
        WatchRequest.Builder request = WatchRequest.newBuilder()
                .setTable("watch")
                .setPrefix(bytes("a"))
                .setValues(true);
        String large = "v".repeat(200_000);
        String last;
        try (Exchange<WatchResponse> watch = client.start(request, WatchResponse.parser())) {
            assertFalse(watch.next().getEventId().isEmpty());
            write(put("watch", "b", "other"));
            Commit commit = write(put("watch", "a1", large));
            WatchResponse event = nextEntry(watch);
            assertEquals(
                    List.of(bytes("a1"), bytes(large), commit.getSequence(), commit.getLedgerId()),
                    List.of(
                            event.getEntry().getKey(),
                            event.getEntry().getValue(),
                            event.getEntry().getSequence(),
                            event.getEntry().getLedgerId()));
            last = event.getEventId();
        }
        write(put("watch", "a2", "missed"));

        try (Exchange<WatchResponse> watch =
                client.start(request.setLastEventId(last).setValues(false), WatchResponse.parser())) {
            Entry entry = nextEntry(watch).getEntry();
            assertEquals(bytes("a2"), entry.getKey());
            assertFalse(entry.hasValue());
        }
        refusal(Code.INVALID_ARGUMENT, () -> client.call(request.setLastEventId("nonsense")));
    }

    private static TransactResponse step(Exchange<TransactResponse> transaction, TransactRequest.Builder step) {
        return transaction.send(step).next();
    }

    private static TransactRequest.Builder step() {
        return TransactRequest.newBuilder();
    }

    private Exchange<TransactResponse> begin() {
        return client.open(GrpcClient.SERVICE + "Transact", TransactResponse.parser())
                .send(step().setBegin(TransactRequest.Begin.newBuilder()));
    }

    private ResolveTransactionResponse resolve(String id) {
        return client.call(
                ResolveTransactionRequest.newBuilder().setTransactionId(id), ResolveTransactionResponse.parser());
    }

    @Test
    void aTransactionCommitsWholeOrConflicts() throws Exception {
        String table = versioned("transactions");
        write(put(table, "ada", "100"));
        TransactRequest.Builder readAda =
                step().setGet(TransactRequest.Get.newBuilder().setTable(table).setKey(bytes("ada")));
        TransactRequest.Builder commit = step().setCommit(TransactRequest.End.newBuilder());
        Exchange<TransactResponse> winner = begin();
        Exchange<TransactResponse> loser = begin();
        String id = winner.next().getTransactionId();
        String lost = loser.next().getTransactionId();
        assertEquals(bytes("100"), step(winner, readAda).getEntries(0).getValue());
        step(loser, readAda);
        for (String key : List.of("ada", "bob", "cy", "di")) {
            step(winner, step().setWrite(operation(table, key, "25")));
        }
        step(loser, step().setWrite(operation(table, "eve", "100")));
        TransactResponse own = step(
                winner,
                step().setScan(TransactRequest.Scan.newBuilder().setTable(table).setLimit(3)));

        Commit done = step(winner, commit).getCommit();

        assertNull(winner.next());
        assertEquals(List.of(3, bytes("di")), List.of(own.getEntriesCount(), own.getNextKey()));
        refusal(Code.ABORTED, () -> step(loser, commit));
        assertEquals("25", value(table, "di"));
        refusal(Code.NOT_FOUND, () -> read(get(table, "eve")));
        assertEquals(done, resolve(id).getCommit());
        assertFalse(resolve(lost).getCommitted());
        String bundle = client.call(GetBundleRequest.newBuilder().setTransactionId(id), GetBundleResponse.parser())
                .getBundle();
        assertFalse(
                io.blockdb.proof.Bundle.parse(bundle.getBytes(UTF_8)).parts().isEmpty());
    }

    @Test
    void aTransactionThatIsLeftIsRolledBackAndFreesItsLocks() throws Exception {
        String table = versioned("left");
        TransactRequest.Builder lock = step().setGet(TransactRequest.Get.newBuilder()
                .setTable(table)
                .setKey(bytes("k"))
                .setForUpdate(true));
        try (Exchange<TransactResponse> cancelled = begin()) {
            cancelled.next();
            assertEquals(0, step(cancelled, lock).getEntriesCount());
            step(cancelled, step().setWrite(operation(table, "k", "never")));
        }
        Exchange<TransactResponse> unfinished = begin();
        String id = unfinished.next().getTransactionId();

        assertEquals(0, step(unfinished, lock).getEntriesCount());
        step(unfinished, step().setWrite(operation(table, "k", "never")));
        refusal(Code.FAILED_PRECONDITION, () -> unfinished.end().next());

        assertEquals("it was rolled back", resolve(id).getReason());
        refusal(Code.NOT_FOUND, () -> read(get(table, "k")));
        refusal(Code.INVALID_ARGUMENT, () -> client.call(lock));
    }

    @Test
    void tablesAreCreatedAlteredAndListed() throws IOException {
        client.call(AlterTableRequest.newBuilder().setName(versioned("people")).setErasable(true));

        List<Table> tables = client.call(ListTablesRequest.newBuilder(), ListTablesResponse.parser())
                .getTablesList();

        assertTrue(
                tables.contains(Table.newBuilder()
                        .setName("people")
                        .setPolicy(Policy.POLICY_VERSIONED)
                        .setErasable(true)
                        .build()),
                tables::toString);
        refusal(
                Code.FAILED_PRECONDITION,
                () -> client.call(CreateTableRequest.newBuilder().setName("people")));
        refusal(
                Code.INVALID_ARGUMENT,
                () -> client.call(AlterTableRequest.newBuilder().setErasable(true)));
    }

    private List<Hold> holds() {
        return client.call(ListHoldsRequest.newBuilder(), ListHoldsResponse.parser())
                .getHoldsList();
    }

    @Test
    void tablesHaveRetentionRulesAndHolds() throws IOException {
        client.call(CreateTableRequest.newBuilder()
                .setName("kept")
                .setErasable(true)
                .setKeep("10y"));
        client.call(AlterTableRequest.newBuilder().setName("kept").setEraseAfter("11y"));
        refusal(
                Code.FAILED_PRECONDITION,
                () -> client.call(AlterTableRequest.newBuilder().setName("kept").setKeep("9y")));
        refusal(
                Code.INVALID_ARGUMENT,
                () -> client.call(AlterTableRequest.newBuilder().setName("kept").setKeep("6m")));
        assertTrue(client.call(ListTablesRequest.newBuilder(), ListTablesResponse.parser()).getTablesList().stream()
                .anyMatch(table ->
                        table.getKeep().equals("10y") && table.getEraseAfter().equals("11y")));

        ByteString prefix = ByteString.copyFromUtf8("ada/");
        client.call(PlaceHoldRequest.newBuilder()
                .setName("h")
                .setTable("kept")
                .setPrefix(prefix)
                .setReason("order"));
        Hold hold = holds().get(0);
        assertEquals(
                List.of("h", "kept", prefix, "order"),
                List.of(hold.getName(), hold.getTable(), hold.getPrefix(), hold.getReason()));
        client.call(ReleaseHoldRequest.newBuilder().setName("h"));
        assertEquals(List.of(), holds());
    }

    private Map<String, io.blockdb.v1.Checkpoint> checkpoints() {
        return client
                .call(GetCheckpointsRequest.newBuilder(), GetCheckpointsResponse.parser())
                .getCheckpointsList()
                .stream()
                .collect(Collectors.toMap(io.blockdb.v1.Checkpoint::getLedgerId, checkpoint -> checkpoint));
    }

    @Test
    void aProvedTableProvesThatNothingIsMissing() throws Exception {
        client.call(CreateTableRequest.newBuilder().setName("whole"), CreateTableResponse.parser());
        client.call(batch("whole", 0, 9, "v"), BatchResponse.parser());
        client.call(AlterTableRequest.newBuilder().setName("whole").setProved(true), AlterTableResponse.parser());
        List<VerifierKey> keys = new ArrayList<>();
        for (io.blockdb.v1.Checkpoint ledger : checkpoints().values()) {
            for (String key : ledger.getVkeysList()) {
                keys.add(VerifierKey.parse(key));
            }
        }
        Keyring keyring = new Keyring(List.of(new Signer(keys)), 1);
        TableName table = TableName.of("whole");
        StatePages pages = new StatePages(StateQuestion.range(table, new byte[0], null), keyring);
        int found = 0;
        for (String ledger : checkpoints().keySet()) {
            GetStateProofRequest.Builder request = GetStateProofRequest.newBuilder()
                    .setTable("whole")
                    .setLedgerId(ledger)
                    .setLimit(2);
            for (boolean more = true; more; ) {
                ProvedState page = pages.add(state(request));
                found += page.revisions().size();
                page.nextQuestion()
                        .ifPresent(next -> request.setCursor(ByteString.copyFrom(next.cursor()))
                                .setAt(page.at()));
                more = page.nextQuestion().isPresent();
            }
        }
        pages.finish();
        assertEquals(9, found);
        StateProof absent =
                state(GetStateProofRequest.newBuilder().setTable("whole").setKey(bytes("never")));
        assertEquals(
                List.of(),
                StateVerifier.verify(absent, StateQuestion.key(table, "never".getBytes(UTF_8)), keyring)
                        .revisions());
    }

    private StateProof state(GetStateProofRequest.Builder request) throws Exception {
        return StateProof.parse(
                client.call(request, GetStateProofResponse.parser()).getProof().getBytes(UTF_8));
    }

    @Test
    void everyLedgerProvesItsEntriesAndItsGrowth() throws Exception {
        Map<String, io.blockdb.v1.Checkpoint> before = checkpoints();
        Set<String> proved = new HashSet<>();
        for (int i = 0; proved.size() < before.size(); i++) {
            String key = "k" + i;
            Commit commit = write(put("proofs", key, "v" + i));
            if (!proved.add(commit.getLedgerId())) {
                continue;
            }
            GetReceiptRequest.Builder byKey =
                    GetReceiptRequest.newBuilder().setTable("proofs").setKey(bytes(key));
            GetReceiptRequest.Builder bySequence = GetReceiptRequest.newBuilder()
                    .setLedgerId(commit.getLedgerId())
                    .setSequence(commit.getSequence());
            for (String json : List.of(
                    client.call(get("proofs", key).setReceipt(true), GetResponse.parser())
                            .getReceipt(),
                    client.call(byKey.setCosigned(true), GetReceiptResponse.parser())
                            .getReceipt(),
                    client.call(bySequence, GetReceiptResponse.parser()).getReceipt())) {
                Receipt receipt = Receipt.parse(json);
                assertEquals(
                        List.of(commit.getSequence(), "v" + i),
                        List.of(receipt.sequence(), new String(receipt.value(), UTF_8)));
            }
        }

        for (io.blockdb.v1.Checkpoint newer : checkpoints().values()) {
            io.blockdb.v1.Checkpoint older = before.get(newer.getLedgerId());
            String proof = client.call(
                            GetConsistencyProofRequest.newBuilder()
                                    .setLedgerId(newer.getLedgerId())
                                    .setOldSize(older.getTreeSize())
                                    .setNewSize(newer.getTreeSize()),
                            GetConsistencyProofResponse.parser())
                    .getProof();
            assertTrue(newer.getTreeSize() > older.getTreeSize());
            GrowthProof.parse(proof.getBytes(UTF_8))
                    .verify(Checkpoint.parse(older.getNote()), Checkpoint.parse(newer.getNote()));
        }
        refusal(
                Code.NOT_FOUND,
                () -> client.call(
                        GetReceiptRequest.newBuilder().setTable("proofs").setKey(bytes("never"))));
    }
}
