package io.blockdb.bench.report;

import io.blockdb.bench.engine.EngineKind;
import io.blockdb.bench.engine.EnginePart;
import io.blockdb.bench.engine.Workload;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.servers.ForwardingPart;
import io.blockdb.bench.servers.ServerPart;
import io.blockdb.bench.servers.ServersPart;
import io.blockdb.bench.servers.Step;
import java.util.List;

/**
 * A row of the summary. The choice is fixed, so a run cannot drop a loss from it.
 *
 * @param section BlockDB's form and its rival
 */
record Headline(String section, String title, Measured row, String own, String rival) {
    static List<Headline> all(Results engine, Results server, Results cluster, Results forwarding) {
        return List.of(
                embedded(engine, EngineKind.ROCKSDB, Workload.FILLSYNC64, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.ROCKSDB, Workload.FILLRANDOM, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.ROCKSDB, Workload.FILLRANDOM, EnginePart.LARGE_VALUES),
                embedded(engine, EngineKind.ROCKSDB, Workload.READRANDOM, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.ROCKSDB, Workload.READRANDOM, EnginePart.BEYOND_CACHE),
                embedded(engine, EngineKind.LMDB, Workload.FILLSYNC, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.LMDB, Workload.FILLRANDOM, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.LMDB, Workload.READRANDOM, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.LMDB, Workload.READWHILEWRITING, EnginePart.SMALL_VALUES),
                embedded(engine, EngineKind.LMDB, Workload.SCAN, EnginePart.LARGE_VALUES),
                besideEtcd("One server beside etcd", server, Step.PUT_64),
                besideEtcd("One server beside etcd", server, Step.GET_64),
                besideRedis(server, Step.PUT_64),
                besideRedis(server, Step.GET_64),
                besideEtcd("Three members beside etcd", cluster, Step.PUT_ALONE),
                new Headline(
                        "Three members beside etcd",
                        Step.PUT_SPREAD.title(),
                        new Measured(forwarding, ForwardingPart.SPREAD, ForwardingPart.PUTS),
                        ServersPart.GRPC,
                        ServersPart.ETCD),
                besideEtcd("Three members beside etcd", cluster, Step.PUT_64),
                besideEtcd("Three members beside etcd", cluster, Step.BATCH),
                besideEtcd("Three members beside etcd", cluster, Step.GET_LINEARIZABLE));
    }

    private static Headline embedded(Results results, EngineKind rival, Workload workload, String group) {
        return new Headline(
                "Embedded, beside " + rival.title(),
                workload.title() + ", " + group,
                new Measured(results, group, workload.title()),
                EngineKind.BLOCKDB.title(),
                rival.title());
    }

    private static Headline besideEtcd(String section, Results results, Step step) {
        Measured row = new Measured(results, ServersPart.BESIDE_ETCD, step.title());
        return new Headline(section, step.title(), row, ServersPart.GRPC, ServersPart.ETCD);
    }

    private static Headline besideRedis(Results results, Step step) {
        Measured row = new Measured(results, ServerPart.BESIDE_REDIS, step.title());
        return new Headline("One server beside Redis", step.title(), row, ServerPart.RESP, ServerPart.REDIS);
    }

    Ratio speed() {
        return row.speed(own, rival);
    }
}
