package io.blockdb.bench.engine;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bench.run.Figure;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every workload runs on every engine. A session fails if a read does not find what was written. */
class SessionTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void everyWorkloadRuns(EngineKind engine) throws Exception {
        SessionOptions options = new SessionOptions(engine, EngineSettings.of(100, 8 << 20), 1_000);
        try (Session session = new Session(options, directory.resolve("data"))) {
            for (Workload workload : Workload.values()) {
                Map<Figure, Double> figures = session.run(workload, workload.timed() ? 0.01 : 60);
                Figure main = workload == Workload.OPENCRASHED ? Figure.MICROS : Figure.PER_SECOND;
                assertTrue(figures.get(main) > 0, workload + ": " + figures);
            }
        }
    }
}
