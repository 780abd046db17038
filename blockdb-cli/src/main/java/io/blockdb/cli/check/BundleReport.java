package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.Utf8;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.TableRows;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.proof.Endorsement;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.Base64;
import java.util.List;

/** Formats a verified bundle, the receipts of one transaction, as text or JSON. */
final class BundleReport {
    private BundleReport() {}

    static void text(ProvedTransaction proved, List<Endorsement> endorsements, Output out) throws IOException {
        ProvedEntry commit = proved.parts().get(0).outcome();
        out.line("  Id:        " + Text.printable(proved.id()));
        out.line("  Author:    "
                + (commit.author().isEmpty()
                        ? "not named"
                        : Text.printable(Author.parse(commit.author()).describe(null))));
        out.line("  Time:      " + TableRows.time(commit.timestamp()) + " by the writer's clock");
        for (ProvedTransaction.Part part : proved.parts()) {
            out.line("  Ledger:    " + part.outcome().checkpoint().origin() + ", block "
                    + part.outcome().height());
            EndorsementPolicyOptions.text(endorsements.get(proved.parts().indexOf(part)), out);
            for (int i = 0; i < part.entries().size(); i++) {
                EntryLeaf entry = part.entries().get(i);
                out.line("    " + part.sequence(i) + ": " + kind(entry) + " in table '"
                        + Text.printable(entry.table().toString()) + "': " + CheckReceiptCommand.exactly(entry.key()));
            }
        }
        out.line("  Not proved: the values themselves. The bundle has their digests, which --output json shows.");
    }

    static String json(ProvedTransaction proved, List<String> unproved) {
        ProvedEntry commit = proved.parts().get(0).outcome();
        byte[] written = JsonTree.write(json -> {
            json.writeBooleanField("valid", true);
            json.writeStringField("tx_id", proved.id());
            json.writeStringField("author", commit.author());
            json.writeNumberField("timestamp", commit.timestamp());
            json.writeArrayFieldStart("entries");
            for (ProvedTransaction.Part part : proved.parts()) {
                for (int i = 0; i < part.entries().size(); i++) {
                    entry(json, part, i);
                }
            }
            json.writeEndArray();
            if (!unproved.isEmpty()) {
                json.writeFieldName("unproved");
                json.writeArray(unproved.toArray(String[]::new), 0, unproved.size());
            }
        });
        return new String(written, UTF_8);
    }

    private static void entry(JsonGenerator json, ProvedTransaction.Part part, int index) throws IOException {
        EntryLeaf entry = part.entries().get(index);
        String key = Utf8.decode(entry.key());
        json.writeStartObject();
        json.writeStringField("ledger_id", part.ledger().toString());
        json.writeNumberField("sequence_number", part.sequence(index));
        json.writeNumberField("height", part.outcome().height());
        json.writeStringField("kind", kind(entry));
        json.writeStringField("table", entry.table().toString());
        json.writeStringField("key", key == null ? Base64.getEncoder().encodeToString(entry.key()) : key);
        json.writeStringField("encoding", key == null ? "base64" : "text");
        json.writeBooleanField("salted", entry.saltLength() > 0);
        json.writeStringField("value_digest", entry.valueDigest().toString());
        json.writeEndObject();
    }

    private static String kind(EntryLeaf entry) {
        return entry.kind() == EntryLeaf.KIND_DELETE ? "delete" : "put";
    }
}
