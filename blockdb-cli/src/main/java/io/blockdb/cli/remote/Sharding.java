package io.blockdb.cli.remote;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.database.Found;
import io.blockdb.cli.database.NotAllowedException;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a server has shards, and which. That never changes.
 *
 * <p>Threading: one thread at a time.
 */
final class Sharding {
    private static final TableName SHARDS = TableName.of("_shards");

    private final RemoteDatabase database;
    private @Nullable Boolean used;

    Sharding(RemoteDatabase database) {
        this.database = database;
    }

    /** Whether there are shards. They make no difference to a user who may not read, who gets false. */
    boolean isUsed() throws IOException {
        if (used == null) {
            try {
                used = database.now().cut() != null;
            } catch (NotAllowedException e) {
                used = false;
            }
        }
        return used;
    }

    /** The values of the parameter {@code ledger} that reach all ledgers. Without shards that is one null. */
    List<@Nullable LedgerId> ledgers() throws IOException {
        Found found = isUsed() ? database.now().find(SHARDS, ShardLayout.KEY.getBytes(UTF_8), false) : null;
        if (found == null) {
            return Collections.singletonList(null);
        }
        try {
            ShardLayout layout =
                    ShardLayout.parse(Objects.requireNonNull(found.revision().value()));
            List<@Nullable LedgerId> ledgers = new ArrayList<>();
            for (int shard = 0; shard < layout.count(); shard++) {
                ledgers.add(layout.ledger(shard));
            }
            return Collections.unmodifiableList(ledgers);
        } catch (MalformedException e) {
            throw new IOException(database.place() + " returned an invalid " + e.getMessage(), e);
        }
    }
}
