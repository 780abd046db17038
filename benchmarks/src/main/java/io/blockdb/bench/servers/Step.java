package io.blockdb.bench.servers;

import io.blockdb.bench.load.Work;

/** A load on servers. */
public enum Step {
    PUT_ALONE("one put at a time", Work.PUT, 1, 1, Route.LEADER),
    PUT_16("puts, 16 connections", Work.PUT, 16, 1, Route.LEADER),
    PUT_SPREAD("puts, 16 connections spread over all members", Work.PUT, 16, 1, Route.ALL),
    PUT_FOLLOWING("puts, 16 clients that are given all addresses", Work.PUT, 16, 1, Route.FOLLOWING),
    PUT_64("puts, 64 connections", Work.PUT, 64, 1, Route.LEADER),
    PUT_256("puts, 256 connections", Work.PUT, 256, 1, Route.LEADER),
    PUT_PIPELINED("puts, 4 connections with 16 requests each", Work.PUT, 4, 16, Route.LEADER),
    BATCH("batches of 100 puts, 16 connections", Work.BATCH, 16, 1, Route.LEADER),
    TRANSACTION("transactions, 16 connections", Work.TRANSACTION, 16, 1, Route.LEADER),
    GET_LINEARIZABLE("linearizable gets, 64 connections", Work.GET_LINEARIZABLE, 64, 1, Route.ALL),
    GET_EVENTUAL("eventual gets, 64 connections", Work.GET_EVENTUAL, 64, 1, Route.ALL),
    GET_ALONE("one get at a time", Work.GET_LINEARIZABLE, 1, 1, Route.LEADER),
    GET_64("gets, 64 connections", Work.GET_LINEARIZABLE, 64, 1, Route.LEADER),
    GET_PIPELINED("gets, 4 connections with 16 requests each", Work.GET_LINEARIZABLE, 4, 16, Route.LEADER),
    PUT_SPREAD_64("puts, 64 connections spread over all members", Work.PUT, 64, 1, Route.ALL),
    TRANSACTION_SPREAD("transactions, 16 connections spread over all members", Work.TRANSACTION, 16, 1, Route.ALL),
    TRANSACTION_SPREAD_64("transactions, 64 connections spread over all members", Work.TRANSACTION, 64, 1, Route.ALL);

    /** Where the requests go. */
    enum Route {
        /** To the leader, or the only server. */
        LEADER,
        /** The connections are shared out among the members. */
        ALL,
        /** As {@link #ALL}, but a client moves to the leader if an answer names it. */
        FOLLOWING
    }

    private final String title;
    final Work work;
    final int connections;
    /** The requests that each connection has at once. */
    final int depth;

    final Route route;

    Step(String title, Work work, int connections, int depth, Route route) {
        this.title = title;
        this.work = work;
        this.connections = connections;
        this.depth = depth;
        this.route = route;
    }

    /** The name of its row. */
    public String title() {
        return title;
    }
}
