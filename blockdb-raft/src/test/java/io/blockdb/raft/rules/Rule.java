package io.blockdb.raft.rules;

/** What must hold in every run. */
enum Rule {
    /** A follower confirms an entry only if that entry and all before it are durable there. */
    CONFIRMED_IS_DURABLE,
    /** A follower keeps what it has confirmed, until the leader of a later term sends it entries or it is removed. */
    CONFIRMED_STAYS,
    /** A member does not both confirm an entry and vote in a later term for a candidate that lacks it. */
    VOTE_RESPECTS_CONFIRMED,
    /** A member votes, stands for election or confirms an entry only if the term and its vote are durable. */
    TERM_IS_DURABLE,
    /** An id votes for one candidate in a term, also across crashes. */
    ONE_VOTE,
    /** One member sends entries in a term. */
    ONE_LEADER,
    /** A committed entry and all before it are durable on a majority. */
    COMMIT_IS_DURABLE,
    /** Any two lists of members that can decide at the same time have overlapping majorities. */
    MAJORITIES_OVERLAP,
    /** All members commit the same entry at an index. */
    ONE_HISTORY,
    /** A leader has every entry that was committed in an earlier term. */
    LEADER_HAS_COMMITTED,
    /** Each member has an acknowledged write once, a refused one never, and any other at most once. */
    WRITTEN_ONCE,
    /** A read sees each write that was acknowledged before it began. */
    READ_IS_CURRENT,
    /** A member starts with whatever a crash has left. */
    STARTS_AGAIN,
    /** After the faults, a write succeeds while a minority is still down. Then every member catches up. */
    PROGRESS,
    /** An appender that sends nothing sleeps. */
    NO_SPINNING
}
