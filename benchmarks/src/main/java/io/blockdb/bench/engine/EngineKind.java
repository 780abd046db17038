package io.blockdb.bench.engine;

import java.nio.file.Path;

/** The measured databases. */
public enum EngineKind {
    BLOCKDB("BlockDB", "blockdb-storage"),
    ROCKSDB("RocksDB", "rocksdbjni"),
    LMDB("LMDB", "lmdbjava"),
    MVSTORE("MVStore", "h2-mvstore"),
    SQLITE("SQLite", "sqlite-jdbc");

    private final String title;
    private final String library;

    EngineKind(String title, String library) {
        this.title = title;
        this.library = library;
    }

    /** The system in the results. */
    public String title() {
        return title;
    }

    /** The name of its jar. */
    String library() {
        return library;
    }

    /** Opens the database in an existing directory; creates it if the directory is empty. */
    Engine open(Path directory, EngineSettings settings) throws Exception {
        return switch (this) {
            case BLOCKDB -> new BlockDbEngine(directory, settings);
            case ROCKSDB -> new RocksDbEngine(directory, settings);
            case LMDB -> new LmdbEngine(directory, settings);
            case MVSTORE -> new MvStoreEngine(directory, settings);
            case SQLITE -> new SqliteEngine(directory, settings);
        };
    }
}
