package io.blockdb.client;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes the JSON of requests. Keys and values are always in base64, which represents any bytes exactly. */
final class Bodies {
    private Bodies() {}

    static byte[] put(Batch.Operation put) {
        return JsonTree.write(json -> {
            operation(json, put);
            json.writeStringField("encoding", "base64");
        });
    }

    static byte[] batch(List<Batch.Operation> operations) {
        return JsonTree.write(json -> {
            json.writeStringField("encoding", "base64");
            json.writeArrayFieldStart("operations");
            for (Batch.Operation operation : operations) {
                json.writeStartObject();
                json.writeStringField("type", operation.value() == null ? "delete" : "put");
                operation(json, operation);
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    private static void operation(JsonGenerator json, Batch.Operation operation) throws IOException {
        json.writeStringField("table", operation.key().table());
        json.writeStringField("key", Paths.base64(operation.key().bytes()));
        byte[] value = operation.value();
        if (value != null) {
            json.writeStringField("value", Paths.base64(value));
        }
        if (operation.ttlSeconds() > 0) {
            json.writeNumberField("ttl_seconds", operation.ttlSeconds());
        }
        Long expected = operation.expected();
        if (expected != null && expected == Batch.ABSENT) {
            json.writeBooleanField("if_absent", true);
        } else if (expected != null) {
            json.writeNumberField("if_sequence", expected);
        }
    }

    static byte[] table(Table table) {
        return JsonTree.write(json -> {
            json.writeStringField("name", table.name());
            json.writeStringField("policy", table.policy().toString());
            json.writeBooleanField("erasable", table.erasable());
        });
    }

    static byte[] index(String table, String name, String fields, boolean unique) {
        return JsonTree.write(json -> {
            json.writeStringField("table", table);
            json.writeStringField("name", name);
            json.writeStringField("fields", fields);
            json.writeBooleanField("unique", unique);
        });
    }

    static byte[] erasable(boolean erasable) {
        return JsonTree.write(json -> json.writeBooleanField("erasable", erasable));
    }

    static byte[] erase(Key key, long sequence, String reason) {
        return JsonTree.write(json -> {
            json.writeStringField("table", key.table());
            json.writeStringField("key", Paths.base64(key.bytes()));
            json.writeStringField("encoding", "base64");
            json.writeNumberField("sequence_number", sequence);
            json.writeStringField("reason", reason);
        });
    }

    static byte[] verify(@Nullable Checkpoint checkpoint) {
        return JsonTree.write(json -> {
            if (checkpoint != null) {
                json.writeStringField("checkpoint", checkpoint.note());
            }
        });
    }
}
