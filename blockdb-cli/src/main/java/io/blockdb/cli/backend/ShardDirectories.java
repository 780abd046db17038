package io.blockdb.cli.backend;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.RootClaim;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Locates and opens the shards in a member's data directory. Shard 0 is the directory itself, and shard N is
 * {@code shards/N}.
 */
public final class ShardDirectories {
    private final Path root;
    private final Options options;

    /** Creates read-only access to the shards in a data directory. */
    public ShardDirectories(Path root, Options options) {
        this.root = root;
        this.options = options.withReadOnly(true).withCreateIfMissing(false);
    }

    /** Returns the indexes of the shards that this data directory holds, in ascending order. */
    public List<Integer> held() {
        return IntStream.range(0, ShardLayout.SHARDS_MAX)
                .filter(shard -> Files.isDirectory(directory(shard)))
                .boxed()
                .toList();
    }

    public Path directory(int shard) {
        return shard == 0 ? root : root.resolve("shards").resolve(Integer.toString(shard));
    }

    private Options options(int shard) {
        return options(options, shard);
    }

    /**
     * Derives a shard's options from those of the whole data directory. A configured anchor path gets the suffix
     * {@code .shard-N}, except for shard 0.
     */
    public static Options options(Options options, int shard) {
        Path anchor = options.anchorPath();
        return anchor == null || shard == 0 ? options : options.withAnchorPath(Path.of(anchor + ".shard-" + shard));
    }

    /**
     * Reads the shard layout, of which every shard has a copy. Returns null if the database is not sharded, or no shard
     * can be opened.
     */
    public @Nullable ShardLayout layout() {
        return held().stream()
                .sorted(Comparator.reverseOrder())
                .flatMap(shard -> layoutIn(shard).stream())
                .findFirst()
                .orElse(null);
    }

    /** Opens a shard for reading. */
    public BlockDb open(int shard) throws IOException {
        return BlockDb.open(directory(shard), options(shard));
    }

    private Optional<ShardLayout> layoutIn(int shard) {
        try (BlockDb db = open(shard)) {
            return Optional.ofNullable(db.shard().layout());
        } catch (IOException e) {
            return Optional.empty(); // Try the next shard. Verification reports why this shard failed.
        }
    }

    /**
     * Throws a {@link UsageException} if one of the given checkpoints belongs to a shard that this data directory does
     * not hold.
     */
    public void check(List<RootClaim> claims, ShardLayout layout) {
        for (RootClaim claim : claims) {
            int shard = ShardReport.shardOf(claim, layout);
            if (!held().contains(shard)) {
                throw new UsageException("--checkpoint " + claim.source() + " belongs to shard " + shard
                        + ", which is not in " + root + ": verify a member that holds it, or use --url");
            }
        }
    }

    public VerifyReport verify(int shard, VerifyScope scope, VerifyProgress progress) throws IOException {
        return BlockDb.verify(directory(shard), options(shard), scope, progress);
    }
}
