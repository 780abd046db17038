package io.blockdb.cli.remote;

import io.blockdb.base.LedgerId;
import io.blockdb.db.BackupReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads the answer to a request for a backup. */
final class BackupAnswer {
    private BackupAnswer() {}

    static BackupReport report(Fields done) throws IOException {
        if (!done.has("shards")) {
            return ofLedger(done);
        }
        List<BackupReport> shards = new ArrayList<>();
        for (Fields shard : done.objects("shards")) {
            shards.add(ofLedger(shard));
        }
        return BackupReport.ofShards(shards);
    }

    private static BackupReport ofLedger(Fields done) throws IOException {
        String notSigned = done.textOrNull("not_signed");
        return new BackupReport(
                LedgerId.parse(done.text("ledger_id")),
                done.number("blocks"),
                done.number("entries"),
                done.number("checkpoint_size"),
                notSigned == null ? "" : notSigned,
                (int) done.number("files_kept"),
                (int) done.number("files_linked"),
                (int) done.number("files_copied"),
                done.number("bytes_copied"),
                done.number("erased_kept"),
                done.truth("with_keys"),
                done.truth("recorded"));
    }
}
