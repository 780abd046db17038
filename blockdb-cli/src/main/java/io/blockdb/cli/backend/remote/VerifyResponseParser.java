package io.blockdb.cli.backend.remote;

import io.blockdb.cli.backend.Verification;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** Parses a server's response to a request to verify its ledger or shards. */
final class VerifyResponseParser {
    private VerifyResponseParser() {}

    static Verification read(ResponseFields found) throws IOException, MalformedException {
        List<Failure> failures = found.objectsIfAny("failures", VerifyResponseParser::failure);
        List<Long> shards = found.objectsIfAny("failures", each -> each.number("shard", -1));
        return new Verification(report(found, failures), found.objectsIfAny("shards", each -> {
            int shard = (int) each.number("shard");
            List<Failure> own = IntStream.range(0, failures.size())
                    .filter(i -> shards.get(i) == shard)
                    .mapToObj(failures::get)
                    .toList();
            return new ShardReport(shard, each.text("ledger_id"), each.text("node_id"), report(each, own));
        }));
    }

    private static VerifyReport report(ResponseFields found, List<Failure> failures) throws IOException {
        return new VerifyReport(
                found.number("blocks_verified"),
                found.number("entries_verified"),
                found.number("bytes_verified", 0),
                found.number("verification_time_ms") * 1000,
                found.isTrue("direct_reads"),
                failures,
                found.number("failures_omitted", 0),
                found.items("notes", String.class));
    }

    static Failure failure(ResponseFields each) throws IOException {
        return new Failure(
                each.text("file"),
                each.number("offset"),
                each.number("height", -1),
                each.number("sequence_number", -1),
                each.tableOrNull(),
                each.bytesOrNull("key"),
                each.textOrNull("expected"),
                each.textOrNull("found"),
                each.text("reason"));
    }
}
