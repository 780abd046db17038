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
 * A server's health report, from {@code /health}.
 *
 * @param status the overall state, such as {@code healthy}
 * @param version the server's version
 * @param cause why the server is not healthy, or null
 * @param warnings warnings for the operator, such as that the server listens without TLS
 * @param height the height of the newest block, or -1 if there is none
 * @param entries the number of entries
 * @param time the server's time, from which it counts a time to live, in microseconds since the Unix epoch
 * @param duties the server's background tasks; empty for an older release
 * @param backupKey the id of the key that encrypts the continuous backup, or null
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
     * The status of a background task, as a server reports it. The fields are those of {@link DutyStatus}, but the
     * state is a string, because a newer server may have more states.
     *
     * @param place the shard and the member that run the task; empty without shards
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
        /** Converts the status of a background task that runs in this process. */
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

    /**
     * Returns the call that fetches a server's background tasks with their errors. It needs the permission to audit.
     */
    public static ApiCall<List<ReportedDuty>> dutiesCall() {
        return AdminCalls.report("/stats/duties").map(ReportedDuty::allOf);
    }

    /** Returns whether the server reports that it serves both reads and writes. */
    public boolean isHealthy() {
        return status.equals("healthy");
    }

    /**
     * Returns the later of the server's clock and its newest block's timestamp, in microseconds since the Unix epoch.
     * If an older server reports neither, returns this machine's time.
     */
    private static long time(ResponseFields fields) throws IOException {
        if (!fields.has("clock")) {
            return Clocks.now(0).time();
        }
        ResponseFields clock = fields.object("clock");
        return Math.max(clock.number("time"), clock.number("newest_block"));
    }

    /** Returns the call that fetches a server's health report. The call also succeeds if the server is unhealthy. */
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
