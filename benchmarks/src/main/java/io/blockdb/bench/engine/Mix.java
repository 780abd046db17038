package io.blockdb.bench.engine;

/** The workloads of YCSB that follow the long load, in this order. */
public enum Mix {
    A("YCSB A (50 % gets, 50 % updates)", 50),
    B("YCSB B (95 % gets, 5 % updates)", 95),
    E("YCSB E (95 % scans, 5 % inserts)", 95);

    private final String title;
    final int readPercent;

    Mix(String title, int readPercent) {
        this.title = title;
        this.readPercent = readPercent;
    }

    /** The name of its row. */
    public String title() {
        return title;
    }
}
