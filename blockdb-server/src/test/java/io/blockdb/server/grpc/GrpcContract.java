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
import io.blockdb.server.grpc.GrpcClient.Exchange;
import io.blockdb.v1.BatchRequest;
import io.blockdb.v1.ChangeKind;
import io.blockdb.v1.ChangedRecord;
import io.blockdb.v1.Commit;
import io.blockdb.v1.Condition;
import io.blockdb.v1.CreateTableRequest;
import io.blockdb.v1.DeleteRequest;
import io.blockdb.v1.Detail;
import io.blockdb.v1.DiffRequest;
import io.blockdb.v1.DiffResponse;
import io.blockdb.v1.Entry;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.FindResponse;
import io.blockdb.v1.GetBundleRequest;
import io.blockdb.v1.GetBundleResponse;
import io.blockdb.v1.GetRequest;
import io.blockdb.v1.HistoryRequest;
import io.blockdb.v1.HistoryResponse;
import io.blockdb.v1.KeyRange;
import io.blockdb.v1.Policy;
import io.blockdb.v1.PutRequest;
import io.blockdb.v1.ReadOptions;
import io.blockdb.v1.ResolveTransactionRequest;
import io.blockdb.v1.ResolveTransactionResponse;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import io.blockdb.v1.StreamWriteRequest;
import io.blockdb.v1.StreamWriteResponse;
import io.blockdb.v1.TransactRequest;
import io.blockdb.v1.TransactResponse;
import io.blockdb.v1.WatchRequest;
import io.blockdb.v1.WatchResponse;
import io.grpc.Status.Code;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What gRPC does with entries on every kind of server. Each test has its own table. */
abstract class GrpcContract extends GrpcTablesContract {
    @Test
    @Tag("gate")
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
    @Tag("gate")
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
    @Tag("gate")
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
    @Tag("gate")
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
        assertEquals("net effect of matching and other changes", totals.getTotalsScope());
        DiffResponse otherField = client.call(diff.clone().setChangedField("m"), DiffResponse.parser());
        assertEquals(0, otherField.getCountsOrThrow("changed"));
        assertEquals(
                "Searched table diff for changes in the period, of the kind changed, that changed the field m.",
                otherField.getSearched());
        DiffResponse texts = client.call(diff.setWhere("n = 'x'"), DiffResponse.parser());
        assertEquals(
                List.of(10L, 10L), List.of(texts.getCompared(), texts.getGaps(0).getUnreadable()));
    }

    @Test
    void aDiffComparesArraysAsLists() throws IOException {
        client.call(CreateTableRequest.newBuilder().setName("diff-lists").setPolicy(Policy.POLICY_VERSIONED));
        client.call(batch("diff-lists", 0, 1, "{\"lines\":[7,8,9]}"));
        DiffRequest.Builder diff = DiffRequest.newBuilder().setTable("diff-lists");
        diff.setSince(client.call(diff, DiffResponse.parser()).getAt());
        client.call(batch("diff-lists", 0, 1, "{\"lines\":[8,9]}"));

        ChangedRecord order = client.call(diff, DiffResponse.parser()).getChanges(0);

        assertEquals(
                List.of("lines[1] 7"),
                order.getFields(0).getElementsList().stream()
                        .map(each -> each.getField() + " " + each.getBefore())
                        .toList());
    }

    @Test
    @Tag("gate")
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
    @Tag("gate")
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
            assertTrue(event.getBatchEnd());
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
    @Tag("gate")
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
}
