package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Stats;
import io.blockdb.proof.ShardLayout;
import io.blockdb.server.metrics.ReplicaFigures;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.IntStream;

/**
 * The condition of all shards, each from one replica.
 *
 * @param answers those that have answered, by their number
 */
record ShardSurvey(ShardLayout layout, SortedMap<Integer, Reporter.Condition> answers) {
    /** The statistics of all shards that have answered. */
    Stats total(String member, Stats first) {
        return ReplicaFigures.total(
                member,
                first,
                answers.values().stream().map(Reporter.Condition::figures).toList());
    }

    /** A sentence for each shard that has not answered. */
    List<String> warnings() {
        return IntStream.range(0, layout.count())
                .filter(shard -> !answers.containsKey(shard))
                .mapToObj(shard -> "shard " + shard + " does not answer, so the totals lack it; see /cluster/status")
                .toList();
    }

    private Integrity.Known known(int shard) {
        Reporter.Condition answer = answers.get(shard);
        return answer == null ? Integrity.Known.NOTHING : answer.integrity();
    }

    /** Writes the worst result of all shards, and names its shard unless it is good. */
    void writeIntegrity(JsonGenerator json) throws IOException {
        int shard = IntStream.range(0, layout.count())
                .boxed()
                .min(Comparator.comparing(this::known, Integrity.Known.WORST_FIRST))
                .orElseThrow();
        Integrity.Known worst = known(shard);
        Reporter.Condition answer = answers.get(shard);
        String where = answer == null
                ? "shard " + shard + " does not answer"
                : answer.figures().name();
        json.writeBooleanField("integrity_verified", worst.verified());
        json.writeStringField("integrity", worst.verified() ? worst.text() : worst.text() + " (" + where + ")");
    }

    /** Writes the array {@code shards}. */
    void writeShards(JsonGenerator json) throws IOException {
        json.writeArrayFieldStart("shards");
        for (int shard = 0; shard < layout.count(); shard++) {
            Reporter.Condition answer = answers.get(shard);
            json.writeStartObject();
            json.writeNumberField("shard", shard);
            json.writeStringField("ledger_id", layout.ledger(shard).toString());
            json.writeBooleanField("available", answer != null);
            if (answer != null) {
                write(json, answer.figures());
                json.writeStringField("integrity", answer.integrity().text());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void write(JsonGenerator json, ReplicaFigures figures) throws IOException {
        json.writeStringField("node_id", figures.nodeId());
        json.writeNumberField("blocks", figures.blocks());
        json.writeNumberField("entries", figures.entries());
        json.writeStringField("head_hash", figures.headHash());
        json.writeNumberField("signed_blocks", figures.signedBlocks());
        json.writeNumberField("ledger_bytes", figures.disk().ledger());
        json.writeNumberField("index_bytes", figures.disk().index());
        json.writeNumberField("total_size_bytes", figures.disk().total());
        json.writeNumberField("pending_erasures", figures.pendingErasures());
    }
}
