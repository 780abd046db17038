package io.blockdb.bench.report;

import io.blockdb.bench.engine.DiskPart;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleFunction;

/** The tables of space and cold reads. */
record DiskTables(Results results) {
    /** The tables, by the names in their markers. */
    Map<String, String> tables() {
        Table<Measured> space = table(DiskPart.SPACE, Figure.BYTES, Figures::number)
                .column("time to pack a record", row -> Figures.time(row.median(DiskPart.PACKED, Figure.MICROS)));
        return Map.of(
                "disk-run", Tables.run(results),
                "disk-space", space.text(),
                "disk-cold", table(DiskPart.READS, Figure.BYTES, Figures::bytes).text(),
                "disk-warm", table(DiskPart.READS, Figure.MICROS, Figures::time).text());
    }

    private Table<Measured> table(String group, Figure figure, DoubleFunction<String> format) {
        Table<Measured> table = Table.of(Measured.rows(results, group));
        for (String system : List.of(DiskPart.UNPACKED, DiskPart.PACKED, DiskPart.ROCKSDB)) {
            table.column(system, row -> format.apply(row.median(system, figure)));
        }
        return table;
    }
}
