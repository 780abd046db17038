package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.service.WriteResult;
import io.blockdb.shards.ShardedStore;
import io.blockdb.shards.Shards;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** As {@link MergedWritesTest}, with shards and the steps of their transactions. */
@Tag("gate")
class MergedShardWritesTest {
    private static final int SHARDS = 2;

    /** Proposals are merged only if each shard has a turn. By default, that needs four processors. */
    private static final ShardSettings SETTINGS = new ShardSettings(SHARDS, 3, 0, SHARDS);

    private static final List<String> NAMES = List.of("a", "b", "c");

    private record Write(String member, List<String> keys, CompletableFuture<WriteResult> answer) {}

    private final List<ShardedMember> servers = new ArrayList<>();
    private final List<ShardedStore> stores = new ArrayList<>();
    private final List<Write> writes = new ArrayList<>();

    /** The ledgers in which a transaction has shared a block with a write of another member. */
    private final Set<String> merged = new HashSet<>();

    @AfterEach
    void stop() throws IOException {
        Together.close(servers);
    }

    @Test
    void eachWriterGetsItsOwnAnswerAndAllMembersAgree(@TempDir Path root) throws IOException {
        form(new Members(root, "a", "b", "c"));

        await("each shard has merged a transaction", () -> {
            writeToAll();
            return merged.size() == SHARDS && writes.size() > 200;
        });

        for (ShardedMember server : servers) {
            for (Write write : writes) {
                check(server, write);
            }
        }
    }

    private void form(Members members) throws IOException {
        for (String name : NAMES) {
            MemberConfig config = members.config(name, members.peersOf(name), false);
            ShardedMember server = new ShardedMember(config, SETTINGS);
            server.start();
            servers.add(server);
            Shards shards = new Shards(server, config);
            stores.add(new ShardedStore(() -> shards, shard -> () -> database(server, shard)));
        }
        for (ShardedMember server : servers) {
            await(server::notReadyReason, String::isEmpty);
        }
    }

    /** About half of the batches have their two keys in different shards. */
    private void writeToAll() {
        int first = writes.size();
        for (int i = 0; i < 18; i++) {
            String member = NAMES.get(i % 3);
            List<String> keys = List.of("debit " + writes.size(), "credit " + writes.size());
            WriteBatch batch = new WriteBatch().author(member);
            keys.forEach(key -> batch.put(TableName.DEFAULT, bytes(key), bytes("v")));
            writes.add(new Write(member, keys, stores.get(i % 3).write(batch, Runnable::run)));
        }
        Map<String, String> proposers = new HashMap<>();
        for (Write write : writes.subList(first, writes.size())) {
            WriteResult result = write.answer.join();
            String other = proposers.putIfAbsent(
                    result.ledger() + " " + result.commit().height(), write.member);
            if (result.transaction() != null && other != null && !other.equals(write.member)) {
                merged.add(result.ledger());
            }
        }
    }

    private static void check(ShardedMember server, Write write) throws IOException {
        WriteResult result = write.answer.join();
        for (String key : write.keys) {
            BlockDb shard = database(server, server.layout().shardOf(TableName.DEFAULT, bytes(key)));
            Revision stored = await(() -> shard.find(TableName.DEFAULT, bytes(key)), Objects::nonNull);
            assertEquals(write.member, shard.authorOf(stored.sequence()), key);
            if (key.equals(write.keys.get(0))) {
                long place = stored.sequence() - result.commit().sequence();
                assertTrue(place >= 0 && place < result.commit().entries(), () -> key + " is not in " + result);
            }
        }
    }

    private static BlockDb database(ShardedMember server, int shard) {
        return Objects.requireNonNull(server.held(shard)).openDatabase();
    }
}
