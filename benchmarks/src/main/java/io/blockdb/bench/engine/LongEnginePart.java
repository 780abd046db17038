package io.blockdb.bench.engine;

import io.blockdb.bench.run.Baseline;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Loads a versioned table and RocksDB, and then reads and updates them. */
@Command(name = "long-engine", description = "Measures a versioned table with the mixes of YCSB, beside RocksDB.")
public final class LongEnginePart extends LongPart {
    @Option(names = "--seconds", description = "The duration of each mix, or 0 (default ${DEFAULT-VALUE}).")
    private double seconds = 60;

    public LongEnginePart() {
        super("long-engine");
    }

    @Override
    protected void measure() throws Exception {
        double mixSeconds = scaled(seconds, 0.3);
        fact("each mix", mixSeconds + " s");
        List<Contender> all =
                new ArrayList<>(List.of(new Contender(ROCKSDB, List.of()), new Contender(VERSIONED, List.of())));
        Baseline baseline = baseline();
        if (baseline != null) {
            all.add(1, new Contender(baseline.system(), baseline.engineJars()));
        }
        compare(all, scaled(5, 0.1), mixSeconds);
    }
}
