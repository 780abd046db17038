package io.blockdb.db.verify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.ErasuresTable;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.rules.GroupEntries;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Well-formed blocks that break the rules for principals. Verify must find them. */
class ForgedAccessTest {
    private static final Path ROOT = Workload.ROOT;
    private static final byte[] NOTHING = {};
    private static final byte[] SALT = new byte[EntryLeaf.SALT_LENGTH];
    private static final String NEW = "00000000000000aa";
    private static final PasswordHash HASH = PasswordHash.kept(1, new byte[16], new byte[32]);

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private Principal ada;
    private ApiToken token;
    private long password;
    private long secret;

    private static Options options(MemoryFileSystem files) {
        return Workload.options(files, 1).withSegmentSize(1 << 20);
    }

    @BeforeEach
    void write() throws IOException {
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            Principals principals = db.principals();
            ada = principals.add("ada", List.of(Grant.of(Role.READER)), "");
            password = principals
                    .setPassword(ada.id(), "correct horse".toCharArray(), 1, "")
                    .sequence();
            Principals.Issued issued = principals.createToken(ada.id(), "t", 0, "");
            token = issued.token();
            secret = issued.commit().sequence() + 1;
        }
    }

    private static BlockEntry entry(int kind, TableName table, byte[] key, byte[] value, byte[] salt, long expires) {
        byte[] leaf = EntryLeaf.encode(kind, NOTHING, table, key, value, salt, expires, false);
        return new BlockEntry(leaf, MerkleTree.leafHash(leaf).toBytes(), new StoredValue(value, salt));
    }

    private static BlockEntry principal(Principal principal) {
        return put(PrincipalsTable.principalKey(principal.id()), PrincipalsTable.value(principal));
    }

    private static BlockEntry token(ApiToken token) {
        return put(PrincipalsTable.tokenKey(token.principal(), token.id()), PrincipalsTable.value(token));
    }

    private static BlockEntry put(byte[] key, byte[] value) {
        return entry(EntryLeaf.KIND_PUT, SystemTables.PRINCIPALS, key, value, NOTHING, 0);
    }

    private static BlockEntry credential(byte[] key) {
        return entry(EntryLeaf.KIND_PUT, SystemTables.CREDENTIALS, key, CredentialsTable.value(HASH), SALT, 0);
    }

    private BlockEntry erasure(long sequence, byte[] key) {
        return entry(
                EntryLeaf.KIND_PUT,
                SystemTables.ERASURES,
                SystemTables.erasureKey(sequence),
                ErasuresTable.value(SystemTables.CREDENTIALS, key, "why"),
                NOTHING,
                0);
    }

    /** A copy of the database with one more block, which contains these entries. */
    private MemoryFileSystem with(BlockEntry... entries) throws IOException {
        MemoryFileSystem files = disk.crashClone(UnsyncedPolicy.DROP_NONE, new Random(1));
        Options options = options(files);
        try (Ledger ledger = Ledger.open(
                options.environment(),
                ROOT.resolve("ledger"),
                ROOT.resolve("quarantine"),
                options.ledgerOptions(),
                null,
                blocks -> 0)) {
            LedgerPoint head = ledger.head();
            assertNotNull(head);
            byte[] hashes = new byte[32 * entries.length];
            for (int i = 0; i < entries.length; i++) {
                System.arraycopy(entries[i].leafHash(), 0, hashes, 32 * i, 32);
            }
            BlockHeader header = new BlockHeader(
                    entries.length,
                    head.blocks(),
                    head.entries(),
                    head.timestamp(),
                    ledger.ledgerId(),
                    head.lastHash(),
                    MerkleTree.root(hashes, entries.length));
            ledger.append(header, List.of(entries), Position.NONE);
        }
        return files;
    }

    private VerifyReport verify(BlockEntry... entries) throws IOException {
        return BlockDb.verify(ROOT, options(with(entries)), (done, total, blocks) -> {});
    }

    private void refused(String reason, BlockEntry... entries) throws IOException {
        VerifyReport report = verify(entries);
        assertEquals(1, report.failures().size(), report::toString);
        assertTrue(report.failures().get(0).reason().contains(reason), report::toString);
    }

    @Test
    void blocksAsApplyMakesThemAreAccepted() throws IOException {
        byte[] passwordKey = CredentialsTable.passwordKey(ada.id());
        byte[] tokenKey = PrincipalsTable.tokenKey(ada.id(), token.id());
        VerifyReport report = verify(
                erasure(password, passwordKey),
                credential(passwordKey),
                erasure(secret, tokenKey),
                token(token.revoked()),
                principal(ada.with(List.of())),
                principal(Principal.of(NEW, "bob", List.of())),
                credential(CredentialsTable.passwordKey(NEW)));
        assertTrue(report.valid(), report::toString);
    }

    @Test
    void principalsKeepTheirNamesAndDoNotComeBack() throws IOException {
        refused("never changes", principal(Principal.of(ada.id(), "eve", List.of())));
        refused("have the same name 'ada'", principal(Principal.of(NEW, "ada", List.of())));
        refused(
                "is removed, but was never added",
                principal(Principal.of(NEW, "bob", List.of()).removed()));
        refused(
                "a later entry adds it again",
                principal(Principal.of(NEW, "bob", List.of())),
                principal(Principal.of(NEW, "bob", List.of()).removed()),
                principal(Principal.of(NEW, "bob", List.of())));
        refused("one of its credentials was not erased", principal(ada.removed()));
        refused("does not parse", put(PrincipalsTable.principalKey(NEW), "{\"name\":7}".getBytes(UTF_8)));
        refused("does not parse", put("nobody".getBytes(UTF_8), PrincipalsTable.value(ada)));
        refused(
                "is not a plain put",
                entry(
                        EntryLeaf.KIND_PUT,
                        SystemTables.PRINCIPALS,
                        PrincipalsTable.principalKey(NEW),
                        PrincipalsTable.value(Principal.of(NEW, "bob", List.of())),
                        SALT,
                        0));
    }

    private static BlockEntry group(String id) {
        return put(GroupEntries.key(id), GroupEntries.value(new Group("https://i", "groups", "g")));
    }

    @Test
    void aGroupIsANewPrincipalWithoutCredentials() throws IOException {
        BlockEntry level = entry(
                EntryLeaf.KIND_PUT,
                SystemTables.FORMAT,
                FeatureVersionTable.KEY,
                FeatureVersionTable.value(GroupEntries.LEVEL, "test"),
                NOTHING,
                0);
        BlockEntry finance = principal(Principal.of(NEW, "finance", List.of()));
        String other = "00000000000000bb";
        assertTrue(verify(level, finance, group(NEW)).valid());

        String reason = "cannot become this group";
        refused(reason, finance, group(NEW));
        refused(reason, level, group(NEW));
        refused(reason, level, group(ada.id()));
        refused(reason, level, finance, group(NEW), group(NEW));
        refused(reason, level, finance, group(NEW), principal(Principal.of(other, "other", List.of())), group(other));
        refused("a credential of a group", level, finance, group(NEW), credential(CredentialsTable.passwordKey(NEW)));
        refused("does not parse", level, finance, put(GroupEntries.key(NEW), "{}".getBytes(UTF_8)));
    }

    @Test
    void revokingTokensErasesTheirDigests() throws IOException {
        refused("its credential was not erased", token(token.revoked()));
        refused("can only be revoked, once", token(token));
        refused("can only be revoked, once", token(new ApiToken(token.principal(), token.id(), "other", 0, false)));
        refused("without an active principal", token(new ApiToken(NEW, token.id(), "t", 0, true)));
    }

    @Test
    void credentialsAreSaltedAndErasedBeforeTheyAreReplaced() throws IOException {
        refused("which was not erased", credential(CredentialsTable.passwordKey(ada.id())));
        refused("that is not there", credential(CredentialsTable.passwordKey(NEW)));
        refused("that is not there", credential(PrincipalsTable.tokenKey(ada.id(), NEW)));
        refused("names no password or token", credential("other".getBytes(UTF_8)));
        refused(
                "is not a put with a salt",
                erasure(password, CredentialsTable.passwordKey(ada.id())),
                entry(
                        EntryLeaf.KIND_PUT,
                        SystemTables.CREDENTIALS,
                        CredentialsTable.passwordKey(ada.id()),
                        CredentialsTable.value(HASH),
                        NOTHING,
                        0));
    }
}
