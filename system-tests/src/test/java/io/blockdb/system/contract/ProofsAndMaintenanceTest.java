package io.blockdb.system.contract;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateVerifier;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.EntryKey;
import io.blockdb.service.ErasedRecord;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.KeyChange;
import io.blockdb.service.Maintenance;
import io.blockdb.service.Proofs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** {@link Proofs} and {@link Maintenance} do the same in a directory and on a server. */
class ProofsAndMaintenanceTest {
    private static final byte[] KEY = {'k'};
    private static final byte[] VALUE = {'v'};

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class Contract {
        private AutoCloseable opened;
        Database db;
        Path home;

        /** Sets {@link #db}, and returns what must be closed. */
        abstract AutoCloseable open() throws Exception;

        /** The target that makes this database write a backup to {@code backups/NAME}. */
        abstract Path backupNamed(String name);

        @BeforeAll
        void start(@TempDir Path directory) throws Exception {
            home = directory;
            opened = open();
        }

        @AfterAll
        void stop() throws Exception {
            opened.close();
        }

        private EntryKey put(TableName table) throws IOException {
            return new EntryKey(
                    db.write(new WriteBatch().put(table, KEY, VALUE)).sequence(), table, KEY);
        }

        private CheckpointVerifier owner() throws IOException {
            return new CheckpointVerifier(signers(), 1);
        }

        private List<Signer> signers() throws IOException {
            return List.of(
                    new Signer(db.proofs().keys().stream().map(LedgerKey::key).toList()));
        }

        @Test
        void aReceiptProvesItsEntryAlsoIfNothingWasSignedYet() throws Exception {
            EntryKey entry = put(TableName.of("receipts"));

            assertArrayEquals(
                    VALUE,
                    ReceiptVerifier.verify(db.proofs().receipt(entry), owner()).value());
            assertTrue(entry.isAnsweredBy(db.proofs().receipt(EntryKey.of(entry.sequence()))));
        }

        @Test
        void thereIsNoReceiptOfAMissingEntryOrOfAnotherKey() throws Exception {
            EntryKey entry = put(TableName.of("others"));

            for (EntryKey wrong :
                    List.of(EntryKey.of(1L << 40), new EntryKey(entry.sequence(), entry.table(), VALUE))) {
                assertEquals(
                        ErrorCode.NOT_FOUND,
                        ErrorCode.of(
                                assertThrows(Exception.class, () -> db.proofs().receipt(wrong))));
            }
        }

        @Test
        void aCheckpointCoversEveryWriteAndContinuesTheOneBefore() throws Exception {
            Checkpoint older = db.proofs().checkpoint();
            put(TableName.of("growing"));

            Checkpoint newer = db.proofs().checkpoint();

            owner().verify(newer);
            assertEquals(db.height() + 1, newer.treeSize());
            assertTrue(db.proofs().newestCheckpoint().treeSize() >= newer.treeSize());
            assertTrue(
                    db.proofs().consistency(older.treeSize(), newer.treeSize()).proves(older.root(), newer.root()));
        }

        @Test
        void aProofOfStateShowsTheNewestRevision() throws Exception {
            TableName table = TableName.of("proved");
            db.define(List.of(
                    new Operation.CreateTable(table, TablePolicy.VERSIONED, false),
                    new Operation.SetProved(table, true)));
            put(table);
            EntryKey newest = put(table);
            db.buildProofs(table, (done, total) -> {});
            StateQuestion question = StateQuestion.key(table, KEY);

            ProvedState state = StateVerifier.verify(db.proofs().prove(question), question, new Keyring(signers(), 1));

            assertEquals(
                    List.of(newest.sequence()),
                    state.revisions().stream().map(ProvedRevision::sequence).toList());
        }

        @Test
        void anErasedValueKeepsItsReceipt() throws Exception {
            TableName table = TableName.of("erasable");
            db.define(new Operation.CreateTable(table, TablePolicy.VERSIONED, true));
            EntryKey entry = put(table);

            ErasedValue erased = db.maintenance().erase(table, KEY, entry.sequence(), "asked", "", null);

            assertTrue(erased.commit().sequence() > entry.sequence());
            assertNull(
                    ReceiptVerifier.verify(db.proofs().receipt(entry), owner()).value());
        }

        @Test
        @Tag("gate")
        void theRevisionsOfARecordAreErasedAndListedInPages() throws Exception {
            TableName table = TableName.of("revised");
            db.define(new Operation.CreateTable(table, TablePolicy.VERSIONED, true));
            List<Long> written = new ArrayList<>(List.of(put(table).sequence()));
            assertEquals(
                    new ErasedRecord(0, 1, null, List.of()),
                    db.maintenance().eraseRevisions(table, KEY, RevisionScope.OLDER, "asked", "", null));
            while (written.size() < 1_002) {
                written.add(put(table).sequence());
            }

            ErasedRecord older = db.maintenance().eraseRevisions(table, KEY, RevisionScope.OLDER, "asked", "", null);

            assertEquals(List.of(1_001L, 1L), List.of(older.erased(), older.remaining()));
            List<Long> listed = new ArrayList<>();
            db.erasures(false, erasure -> {
                if (erasure.table().equals(table)) {
                    listed.add(erasure.erasedSequence());
                }
            });
            assertEquals(written.subList(0, 1_001), listed);
        }

        @Test
        void aNewKeySignsFromThenOn() throws Exception {
            KeyRotation prepared = db.maintenance().changeKey(KeyChange.PREPARE, "");
            assertEquals(List.of(), prepared.retired());
            KeyRotation rotation = db.maintenance().changeKey(KeyChange.ROTATE, "");
            assertEquals(prepared.key(), rotation.key());
            put(TableName.of("rotated"));

            new CheckpointVerifier(List.of(Signer.of(rotation.key())), 1)
                    .verify(db.proofs().checkpoint());
        }

        @Test
        void aBackupHasTheEntries() throws Exception {
            TableName table = TableName.of("saved");
            put(table);

            db.maintenance().backup(backupNamed("first"), BackupOptions.DEFAULT, (done, total) -> {});

            try (BlockDb copy = BlockDb.open(
                    home.resolve("backups/first"), Options.defaults().withReadOnly(true))) {
                assertArrayEquals(VALUE, copy.get(table, KEY));
            }
        }
    }

    @Nested
    class InADirectory extends Contract {
        @Override
        AutoCloseable open() throws IOException {
            BlockDb engine = BlockDb.open(home.resolve("data"), Options.defaults());
            db = new EmbeddedDatabase(engine);
            return engine;
        }

        @Override
        Path backupNamed(String name) {
            return home.resolve("backups").resolve(name);
        }
    }

    @Nested
    class OnAServer extends Contract {
        @Override
        AutoCloseable open() throws IOException {
            Server server = Server.start(ServerConfig.of(Map.of(
                    "database.data_dir",
                    home.resolve("data").toString(),
                    "database.backup_dir",
                    home.resolve("backups").toString(),
                    "server.port",
                    "0",
                    "server.shutdown_timeout",
                    "0s")));
            db = new RemoteDatabase(RemoteStoreTest.transportTo(server));
            return server;
        }

        @Override
        Path backupNamed(String name) {
            return Path.of(name);
        }
    }
}
