package io.blockdb.bench.servers;

import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.load.StreamLoad;
import io.blockdb.bench.run.Baseline;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Figure;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures one server. */
@Command(name = "server", description = "Measures one server beside one etcd and beside Redis.")
public final class ServerPart extends ServersPart {
    // Groups and systems in the results.
    public static final String BESIDE_REDIS = "beside Redis";
    public static final String STREAM = "stream";
    public static final String REDIS = "Redis";
    public static final String RESP = "BlockDB, Redis protocol";
    public static final String START = "start";
    public static final String WITH_ARCHIVE = "with it";
    public static final String WITHOUT_ARCHIVE = "without the class archive";

    @Option(names = "--redis-server", description = "The program (default: the one on the PATH).")
    private String redisServer = "redis-server";

    public ServerPart() {
        super("server", 8, 0.7, 70);
    }

    @Override
    void compare() throws Exception {
        rounds(round -> {
            for (String system : turns(List.of(WITHOUT_ARCHIVE, WITH_ARCHIVE), round)) {
                sample(
                        START,
                        "until a new server is ready",
                        system,
                        round,
                        () -> timeStart(system.equals(WITH_ARCHIVE)));
            }
        });
        Members own = startBlockDb(1, 1);
        Contender etcd = new Contender(ETCD, startEtcd(1), Protocol.ETCD);
        Contender grpc = new Contender(GRPC, own, Protocol.GRPC);
        Contender http = new Contender(HTTP, own, Protocol.HTTP);
        etcd.fill();
        grpc.fill();
        List<Row> besideEtcd = new ArrayList<>(
                rows(List.of(etcd, grpc, http), Step.PUT_ALONE, Step.PUT_64, Step.PUT_256, Step.BATCH, Step.GET_64));
        // HTTP/1.1 has one request at a time.
        besideEtcd.addAll(rows(List.of(etcd, grpc), Step.PUT_PIPELINED, Step.GET_PIPELINED));
        List<Row> besideRedis = new ArrayList<>();
        attempt("the Redis protocol, which needs the program redis-server", () -> {
            fact("Redis", Child.output(redisServer, "--version").replaceAll("(?s).* v=(\\S+).*", "$1"));
            Contender redis = new Contender(REDIS, start(Product.REDIS, 1, redisServer), Protocol.RESP);
            Contender resp = new Contender(RESP, own, Protocol.RESP);
            redis.fill();
            resp.fill();
            besideRedis.addAll(rows(
                    List.of(redis, resp),
                    Step.PUT_ALONE,
                    Step.PUT_64,
                    Step.PUT_PIPELINED,
                    Step.GET_ALONE,
                    Step.GET_64,
                    Step.GET_PIPELINED));
        });
        List<Contender> baseline = startBaseline(1, Protocol.GRPC, Protocol.HTTP, Protocol.RESP);
        for (Contender each : baseline) {
            // HTTP reads the keys that gRPC has put.
            if (each.protocol() != Protocol.HTTP) {
                each.fill();
            }
        }
        List<Row> etcdRows = withBaseline(besideEtcd, baseline);
        List<Row> redisRows = withBaseline(besideRedis, baseline);
        List<Row> all = Stream.concat(etcdRows.stream(), redisRows.stream()).toList();
        warmUp("one server", own, all, 1);
        if (!baseline.isEmpty()) {
            warmUp("one server" + Baseline.ROW, baseline.get(0).members(), all, 1);
        }
        runOnce(etcd.members(), etcdRows);
        rounds(round -> {
            takeTurns(BESIDE_ETCD, etcdRows, round);
            takeTurns(BESIDE_REDIS, redisRows, round);
        });
        stream(own.addresses(Protocol.GRPC).get(0));
    }

    /** It comes last, because it leaves the most background work. */
    private void stream(InetSocketAddress server) throws Exception {
        double unused = StreamLoad.perSecond(server, Contender.fresh(), 3 * seconds());
        rounds(round -> sample(
                STREAM,
                "StreamWrite, batches of 1,000 puts",
                GRPC,
                round,
                () -> Map.of(Figure.PER_SECOND, StreamLoad.perSecond(server, Contender.fresh(), seconds()))));
    }
}
