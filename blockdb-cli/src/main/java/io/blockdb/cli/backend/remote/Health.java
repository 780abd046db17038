package io.blockdb.cli.backend.remote;

import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.Clocks;
import io.blockdb.db.DutyStatus;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state that a server reports.
 *
 * @param status such as {@code healthy}
 * @param version the server's version
 * @param cause why it is not healthy, or null
 * @param warnings what its operator should know, such as that it listens without TLS
 * @param height the height of its newest block, or -1 if there is none
 * @param entries number of its entries
 * @param time the time from which it counts lifetimes, in microseconds since the Unix epoch
 * @param duties its background work; empty if it is of an older release
 * @param backupKey the id of the key that encrypts its continuous backup, or null
 */
public record Health(
        String status,
        String version,
        @Nullable String cause,
        List<String> warnings,
        long height,
        long entries,
        long time,
        List<ReportedDuty> duties,
        @Nullable String backupKey) {
    /**
     * As {@link DutyStatus}. The state is text, because a newer server may know more states.
     *
     * @param place the shard and its member; empty without shards
     */
    public record ReportedDuty(
            String name,
            String place,
            String state,
            boolean problem,
            long lastSuccess,
            long behind,
            String unit,
            @Nullable String error) {
        /** A duty of this process. */
        public static ReportedDuty of(DutyStatus duty) {
            return new ReportedDuty(
                    duty.name(),
                    "",
                    duty.state().toString(),
                    duty.state().isProblem(),
                    duty.lastSuccess(),
                    duty.behind(),
                    duty.unit(),
                    duty.error());
        }

        private static List<ReportedDuty> allOf(ResponseFields report) throws IOException, MalformedException {
            return report.objectsIfAny(
                    "duties",
                    duty -> new ReportedDuty(
                            duty.text("name"),
                            duty.has("shard") ? "shard " + duty.number("shard") + " on " + duty.text("node_id") : "",
                            duty.text("state"),
                            duty.isTrue("problem"),
                            duty.number("last_success"),
                            duty.number("behind"),
                            duty.text("unit"),
                            duty.textOrNull("error")));
        }
    }

    /** Asks a server for its duties with their errors, which needs the right to audit. */
    public static ApiCall<List<ReportedDuty>> dutiesCall() {
        return AdminCalls.report("/stats/duties").map(ReportedDuty::allOf);
    }

    /** Whether the server reads and writes. */
    public boolean isHealthy() {
        return status.equals("healthy");
    }

    /**
     * The time of the server's clock or of its newest block, whichever is later. If an older server reports neither,
     * the time of this machine.
     */
    private static long time(ResponseFields fields) throws IOException {
        if (!fields.has("clock")) {
            return Clocks.now(0).time();
        }
        ResponseFields clock = fields.object("clock");
        return Math.max(clock.number("time"), clock.number("newest_block"));
    }

    /** Asks a server for its state, healthy or not. */
    public static ApiCall<Health> call() {
        return AdminCalls.report("/health")
                .map(fields -> new Health(
                        fields.text("status"),
                        fields.text("version", "unknown"),
                        fields.textOrNull("cause"),
                        fields.items("warnings", String.class),
                        fields.number("blockchain_height"),
                        fields.number("total_records", 0),
                        time(fields),
                        ReportedDuty.allOf(fields),
                        fields.has("backup") ? fields.object("backup").textOrNull("key_id") : null));
    }
}
