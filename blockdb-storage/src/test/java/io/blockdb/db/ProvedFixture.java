package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Opens databases with a proved table, and checks their answers as a client does. */
final class ProvedFixture {
    static final TableName TITLES = TableName.of("titles");
    static final byte[] NONE = {};

    private ProvedFixture() {}

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /** Runs of 512 entries get a file. Elapsed time passes quickly, so that no proof waits for a root. */
    static BlockDb open(MemoryFileSystem files) throws IOException {
        Options options = EngineFixture.options(files).withCheckpointIntervalMillis(0);
        AtomicLong nanos = new AtomicLong();
        Environment.Clock clock = new Environment.Clock() {
            @Override
            public long micros() {
                return EngineFixture.BEGIN;
            }

            @Override
            public long nanos() {
                return nanos.addAndGet(1_000_000_000);
            }
        };
        return BlockDb.open(
                EngineFixture.ROOT,
                options.withEnvironment(
                        new Environment(files, clock, options.environment().randomness())));
    }

    static void createProved(BlockDb db) throws IOException {
        db.createTable(TITLES, TablePolicy.VERSIONED, false);
        db.provedTables().set(TITLES, true, "");
    }

    /** Puts the keys with these numbers, in one batch. */
    static void fill(BlockDb db, int from, int to) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = from; i < to; i++) {
            batch.put(TITLES, bytes("k" + i), bytes("v"));
        }
        db.write(batch);
    }

    static Keyring keys(BlockDb db) throws IOException {
        return new Keyring(
                List.of(new Signer(db.keys().stream().map(LedgerKey::key).toList())), 1);
    }

    /** All pages of an answer, checked. */
    static List<ProvedRevision> answer(BlockDb db, StateQuestion question, int limit) throws IOException {
        StatePages pages = new StatePages(question, keys(db));
        List<ProvedRevision> revisions = new ArrayList<>();
        try {
            for (StateQuestion next = question; next != null; ) {
                ProvedState page = pages.add(StateProof.parse(
                        bytes(db.provedTables().prove(next, limit).toJson())));
                revisions.addAll(page.revisions());
                next = page.nextQuestion().orElse(null);
            }
            pages.finish();
        } catch (ProofException | MalformedException e) {
            throw new AssertionError(e);
        }
        return revisions;
    }

    static int count(BlockDb db) throws IOException {
        return answer(db, StateQuestion.prefix(TITLES, NONE), ProvedTables.LIMIT_MAX)
                .size();
    }

    static List<VerifyReport.Failure> failures(BlockDb db) throws IOException {
        return db.verify((done, total, blocks) -> {}).failures();
    }

    static List<Path> runFiles(MemoryFileSystem files) throws IOException {
        List<Path> found = new ArrayList<>();
        Path index = EngineFixture.ROOT.resolve("index");
        for (String name : files.list(index)) {
            if (name.startsWith("state-")) {
                files.list(index.resolve(name))
                        .forEach(file -> found.add(index.resolve(name).resolve(file)));
            }
        }
        return found;
    }
}
