package io.blockdb.server.http.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.fasterxml.jackson.databind.util.NameTransformer;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Serialises Java records, such as status reports, with Jackson databind. A component {@code ledgerId} becomes the
 * field {@code ledger_id}. Databind is slow to load, so puts, gets and health probes do not use this class.
 *
 * <p>Threading: thread-safe.
 */
public final class RecordJson {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
            .disable(SerializationFeature.FLUSH_AFTER_WRITE_VALUE)
            .addModule(new SimpleModule()
                    .addSerializer(TableName.class, ToStringSerializer.instance)
                    .addSerializer(TablePolicy.class, ToStringSerializer.instance)
                    .addSerializer(LedgerId.class, ToStringSerializer.instance)
                    .addSerializer(VerifierKey.class, ToStringSerializer.instance)
                    .addSerializer(Path.class, ToStringSerializer.instance))
            .addMixIn(IndexInfo.class, SequenceMixIn.class)
            .addMixIn(Erasure.class, SequenceMixIn.class)
            .addMixIn(BackupReport.class, SequenceMixIn.class)
            .build();

    /**
     * A Jackson mix-in for the storage engine's records. It renames {@code sequence}, and omits {@code key} and
     * {@code shards}, which the routes write themselves.
     */
    @JsonIgnoreProperties({"key", "shards"})
    private interface SequenceMixIn {
        @JsonProperty("sequence_number")
        long sequence();
    }

    private RecordJson() {}

    /** Writes a field whose value is a record, or a list of records or plain values. */
    public static void field(JsonGenerator json, String name, Object value) throws IOException {
        json.writeFieldName(name);
        MAPPER.writeValue(json, value);
    }

    /** Writes the components of a record as fields of the currently open JSON object. */
    public static void fields(JsonGenerator json, Record report) throws IOException {
        SerializerProvider provider = MAPPER.getSerializerProviderInstance();
        provider.findValueSerializer(report.getClass())
                .unwrappingSerializer(NameTransformer.NOP)
                .serialize(report, json, provider);
    }

    /** Writes an array of records, each with its index as the field {@code shard}. */
    public static void byShard(JsonGenerator json, String name, List<? extends Record> reports) throws IOException {
        json.writeArrayFieldStart(name);
        for (int shard = 0; shard < reports.size(); shard++) {
            json.writeStartObject();
            json.writeNumberField("shard", shard);
            fields(json, reports.get(shard));
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
