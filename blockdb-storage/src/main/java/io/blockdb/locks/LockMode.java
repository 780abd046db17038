package io.blockdb.locks;

/** The mode of a lock, which determines the locks that it conflicts with. */
public enum LockMode {
    /** A read lock. Several owners may hold it at once, and it conflicts only with exclusive locks and writes. */
    SHARED,
    /** A write lock. Only one owner may hold it, and it conflicts with all other owners' locks and with writes. */
    EXCLUSIVE
}
