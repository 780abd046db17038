package io.blockdb.server.grpc;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.testing.Program;
import io.blockdb.testing.Sample;
import io.blockdb.v1.PutResponse;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** gRPC on a cluster with shards. The full run asks a member that lacks a shard. */
@Tag("full")
final class ShardedGrpcTest extends GrpcContract {
    private ShardedServers cluster;
    private int members;
    private int port;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        members = Sample.size(1, 4);
        cluster = new ShardedServers(directory, 3, Map.of());
        cluster.growTo(members);
        port = cluster.member(IntStream.range(0, members)
                        .filter(member -> !cluster.holds(member, 1))
                        .findFirst()
                        .orElse(0))
                .port();
        client = new GrpcClient(port);
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        cluster.close();
    }

    /** Waits, because leaders move while the cluster grows. */
    @Test
    void allMembersButTheLeaderNameIt() throws Exception {
        await("the members to name one leader", () -> {
            List<String> named = new ArrayList<>();
            for (int member = 0; member < members; member++) {
                try (GrpcClient own = new GrpcClient(cluster.member(member).port())) {
                    named.add(own.start(GrpcClient.put("", "led", "v"), PutResponse.parser())
                            .trailer("blockdb-leader"));
                }
            }
            return Collections.frequency(named, null) == 1
                    && Collections.frequency(named, "node" + named.indexOf(null)) == members - 1;
        });
    }

    private ProcessBuilder grpcurl(String arguments) throws Exception {
        String command = "grpcurl " + arguments.replace("localhost:8080", "127.0.0.1:" + port);
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", "exec " + command).redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment()
                .put("PATH", Path.of(Program.GRPCURL.require()).getParent().toString());
        return builder;
    }

    /** Runs the commands of the manual. Each must print the lines that follow it there. */
    @Test
    void grpcurlDoesWhatTheManualShows() throws Exception {
        String[] examples = Files.readString(Path.of("../docs/develop/grpc.md"))
                .replace("\\\n", "")
                .split("\\$ grpcurl ", -1);
        assertTrue(examples.length > 4);
        for (int i = 1; i < examples.length; i++) {
            List<String> lines = examples[i]
                    .lines()
                    .takeWhile(line -> !line.startsWith("```"))
                    .toList();
            Process process = grpcurl(lines.get(0)).start();
            try (BufferedReader out = process.inputReader(UTF_8)) {
                Iterator<String> printed = out.lines().iterator();
                for (String line : lines.subList(1, lines.size())) {
                    String wanted = line.strip().replaceFirst(",$", "").replace("…", "");
                    assertTrue(skipTo(printed, wanted), lines.get(0) + " does not print " + wanted);
                }
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
    }

    private static boolean skipTo(Iterator<String> printed, String wanted) {
        while (printed.hasNext()) {
            if (printed.next().contains(wanted)) {
                return true;
            }
        }
        return false;
    }
}
