package io.blockdb.db;

import io.blockdb.db.state.LedgerState;

/** Gives the tests of other packages the state of an engine, which is not part of the API. */
public final class EngineAccess {
    private EngineAccess() {}

    public static LedgerState stateOf(Engine engine) {
        return engine.state();
    }
}
