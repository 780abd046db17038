package io.blockdb.bench.engine;

import io.blockdb.bench.run.Baseline;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/**
 * Loads the default table and three configurations of RocksDB. Each then finishes its background work, with no reads
 * beside it, before its size is measured.
 */
@Command(
        name = "long-load",
        description =
                "Measures a long load of the default table, the work that it leaves, and its space, beside RocksDB.")
public final class LongLoadPart extends LongPart {
    public LongLoadPart() {
        super("long-load");
    }

    @Override
    protected void measure() throws Exception {
        List<Contender> all = new ArrayList<>();
        Stream.of(WRITE_ONCE, ROCKSDB, ROCKSDB_LOOKUPS, ROCKSDB_ZSTD)
                .forEach(system -> all.add(new Contender(system, List.of())));
        Baseline baseline = baseline();
        if (baseline != null) {
            all.add(1, new Contender(baseline.system() + DEFAULT_TABLE, baseline.engineJars()));
        }
        compare(all, 0, 0);
    }
}
