package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.client.Answer;
import io.blockdb.client.AsOf;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientException;
import io.blockdb.client.CheckpointStore;
import io.blockdb.client.Key;
import io.blockdb.client.LedgerConflictException;
import io.blockdb.client.ProvedCommit;
import io.blockdb.client.RefusedException;
import io.blockdb.client.StaleCheckpointException;
import io.blockdb.client.Transaction;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.UnreachableException;
import io.blockdb.client.Verdict;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** The Java client. */
final class JavaDriver implements Driver {
    /** The caveats that the judge knows. */
    static final Map<Caveat, String> WORDS = Map.of(
            Caveat.TIME,
            "time",
            Caveat.COMPLETENESS,
            "complete",
            Caveat.WHOLE_TRANSACTIONS,
            "transactions",
            Caveat.DELETES,
            "deletes",
            Caveat.OTHER_WRITES,
            "other-writes");

    private List<CheckpointStore> stores;
    private BlockDbClient client;

    @Override
    public boolean offers(Scenario scenario) {
        return scenario.isForALibraryWith("age", "getVerified")
                && !scenario.question().isAtADate();
    }

    private void connect(Task task) throws IOException, MalformedException {
        close();
        stores = new ArrayList<>(List.of(CheckpointStore.inMemory()));
        for (int shard = 0; shard < task.checkpoints().size(); shard++) {
            Checkpoint known = Checkpoint.parse(task.checkpoints().get(shard));
            if (shard > 0) {
                stores.add(stores.get(0).ofLedger(known.origin().ledgerId()));
            }
            stores.get(shard).replace(null, known);
        }
        client = BlockDbClient.builder(task.url())
                .token(task::token)
                .verifierKeys(task.keys().toArray(String[]::new))
                .checkpointStore(stores.get(0))
                .timeout(Duration.ofMinutes(2))
                .retryFor(Duration.ZERO)
                .build();
    }

    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
    }

    @Override
    public CallOutcome run(Task task) throws IOException, MalformedException {
        if (!task.again()) {
            connect(task);
        }
        Question question = task.question();
        List<Row> rows = new ArrayList<>();
        Set<String> unproved = new HashSet<>();
        End end = End.ANSWER;
        String message = "";
        try {
            Key key = Key.of(question.table(), question.key());
            for (Write write : question.isWrite() ? List.<Write>of() : question.writes()) {
                client.put(Key.of(question.table(), write.key()), write.value());
            }
            if (question.isWrite()) {
                ProvedCommit commit = write(question);
                commit.entries()
                        .forEach(place ->
                                rows.add(new Row(place.key().text(), "", place.sequence() + " " + place.height())));
                commit.verdict().unproved().forEach(caveat -> unproved.add(WORDS.getOrDefault(caveat, caveat.name())));
            } else if (question.isADiff()) {
                diff(question, change -> rows.add(row(change)))
                        .unproved()
                        .forEach(caveat -> unproved.add(WORDS.getOrDefault(caveat, caveat.name())));
            } else if ("age".equals(question.via())) {
                client.proved().get(key, Duration.ofHours(1)).ifPresent(revision -> rows.add(row(revision)));
            } else if ("getVerified".equals(question.via())) {
                client.getVerified(key)
                        .ifPresent(entry -> rows.add(new Row(
                                new String(entry.key(), UTF_8),
                                new String(entry.value(), UTF_8),
                                entry.sequence() + " " + entry.timestamp())));
            } else {
                Answer answer = read(question);
                answer.forEach(revision -> rows.add(row(revision)));
                answer.verdict().unproved().forEach(caveat -> unproved.add(WORDS.getOrDefault(caveat, caveat.name())));
            }
        } catch (RuntimeException e) {
            end = end(e, question);
            message = e + (end == End.CRASH ? " at " + Arrays.toString(e.getStackTrace()) : "");
        }
        List<String> notes = new ArrayList<>();
        for (CheckpointStore store : stores) {
            Checkpoint remembered = store.load();
            if (remembered != null) {
                notes.add(remembered.note());
            }
        }
        return new CallOutcome(end, rows, unproved, notes, null, message);
    }

    private Answer read(Question question) {
        TableName table = TableName.of(question.table());
        byte[] key = question.key().getBytes(UTF_8);
        StateQuestion asked = switch (question.call()) {
            case "get" -> StateQuestion.key(table, key);
            case "history" -> StateQuestion.history(table, key);
            default -> StateQuestion.prefix(table, key);
        };
        AsOf moment = moment(question.at());
        return question.proved()
                ? client.proved().answer(asked, moment)
                : client.verified().read(asked, moment);
    }

    private static AsOf moment(String at) {
        return at == null ? AsOf.NOW : at.contains("T") ? AsOf.time(Instant.parse(at)) : AsOf.cut(at);
    }

    private Verdict diff(Question question, Consumer<RecordChange> changes) {
        DiffQuery query = DiffQuery.of(TableName.of(question.table()))
                .range(KeyRange.prefix(question.key().getBytes(UTF_8)))
                .only(RecordChange.Kind.ADDED, RecordChange.Kind.CHANGED, RecordChange.Kind.DELETED);
        AsOf from = moment(question.at());
        return question.proved()
                ? client.proved().diff(from, AsOf.NOW, query, changes)
                : client.verified().diff(from, AsOf.NOW, query, changes);
    }

    private static Row row(RecordChange change) {
        RecordChange.Value after = change.after();
        String state = after == null ? change.kind().toString() : after.erasureSequence() < 0 ? "withheld" : "erased";
        return new Row(
                new String(change.key(), UTF_8),
                after == null || after.bytes() == null ? state : new String(after.bytes(), UTF_8),
                change.kind() + " " + change.baseSequence() + change.events());
    }

    private static Row row(ProvedRevision revision) {
        return new Row(
                new String(revision.key(), UTF_8),
                revision.value() == null
                        ? revision.state().name().toLowerCase(Locale.ROOT)
                        : new String(revision.value(), UTF_8),
                revision.sequence() + " " + revision.height() + " " + revision.expiresAt() + " " + revision.author());
    }

    private ProvedCommit write(Question question) {
        if (question.call().equals("transaction")) {
            try (Transaction transaction = client.verified().begin()) {
                for (Write write : question.writes()) {
                    if (write.value() == null) {
                        transaction.delete(Key.of(question.table(), write.key()));
                    } else {
                        transaction.put(Key.of(question.table(), write.key()), write.value());
                    }
                }
                transaction.commit();
                return transaction.proved().orElseThrow();
            }
        }
        Batch batch = new Batch();
        for (Write write : question.writes()) {
            Key key = Key.of(question.table(), write.key());
            if (write.value() == null) {
                batch.delete(key);
            } else if (write.seconds() > 0) {
                batch.put(key, write.value().getBytes(UTF_8), Duration.ofSeconds(write.seconds()));
            } else if (question.call().equals("put")) {
                return client.verified().put(key, write.value());
            } else {
                batch.put(key, write.value());
            }
        }
        return client.verified().write(batch);
    }

    private static End end(RuntimeException e, Question question) {
        if (e instanceof UnprovedException
                || e instanceof LedgerConflictException
                || e instanceof StaleCheckpointException) {
            return End.ALARM;
        }
        if (question.isWrite() && (e instanceof RefusedException || e instanceof UnreachableException)) {
            return End.NOT_WRITTEN;
        }
        return e instanceof BlockDbClientException ? End.ERROR : End.CRASH;
    }
}
