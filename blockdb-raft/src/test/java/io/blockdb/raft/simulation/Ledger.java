package io.blockdb.raft.simulation;

/** A ledger, in which each block is one character that no other block of the history has. */
record Ledger(String blocks) {
    static final Ledger EMPTY = new Ledger("");

    Ledger plus(int block) {
        return new Ledger(blocks + (char) ('A' + block));
    }

    String id() {
        return blocks.isEmpty() ? "" : Integer.toHexString(blocks.charAt(0));
    }

    int size() {
        return blocks.length();
    }

    boolean contains(Ledger beginning) {
        return blocks.startsWith(beginning.blocks);
    }

    Ledger withoutLast() {
        return new Ledger(blocks.substring(0, size() - 1));
    }
}
