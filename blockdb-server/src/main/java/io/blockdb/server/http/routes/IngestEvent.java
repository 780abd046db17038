package io.blockdb.server.http.routes;

import io.blockdb.db.Operation;

/**
 * An event of a request.
 *
 * @param place where it is in the body
 * @param put its key and its text
 */
record IngestEvent(BodyPosition place, Operation.Put put) {
    /**
     * A place in a body.
     *
     * @param line the line on which an event begins, from 1
     * @param number which event of the body it is, from 1. An array can have many on one line
     */
    record BodyPosition(int line, int number) {
        @Override
        public String toString() {
            return "line " + line + (number == line ? "" : " (event " + number + ")");
        }
    }

    /** The bytes that it takes in a batch. */
    int size() {
        return put.key().length + put.value().length;
    }
}
